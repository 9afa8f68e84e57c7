import type { Collection, WritableDocument } from "@pi-controller/document";
import type { MeshContext, SignedRecord, SignedRecordSource, UserSignatures } from "@pi-controller/feature";
import { refusalOf, signRecord } from "@pi-controller/feature/signing";
import type { CallContext } from "@pi-controller/procedures";
import type { Clock } from "@pi-controller/runtime";
import { DAY_MS, MeshError, type SignatureProblem } from "@pi-controller/schema";
import { clearStopOfAll } from "../contract/safety.ts";
import type { EnforcedSettings } from "./enforced-settings.ts";
import { accessTo, isStopKey, readStop, type Setting, settingDigest, settingsCollection } from "./setting.ts";

/** How far a version may be ahead of the Unix time in ms. A century allows for any clock that is merely wrong. */
const MAX_VERSION_LEAD = 100 * 365 * DAY_MS;

export interface SignedStopsComponents extends Pick<MeshContext, "calls"> {
  readonly clock: Clock;
  readonly mesh: Pick<WritableDocument, "collection">;
  readonly signatures: Pick<UserSignatures, "problemOf">;
  /** `view` is replaced whenever users, rights or members change. */
  readonly trust: { readonly view: object };
  readonly enforced: Pick<EnforcedSettings, "all" | "get" | "isNews">;
  /** Enforces and stores a setting that is new here, or has another signature. */
  readonly keep: (setting: Setting) => Promise<void>;
}

/**
 * Verifies, lists and renews the signatures of mesh-wide stops. Stops are no resources, because one must take effect before it
 * is on the disk, and without a user's signature.
 */
export class SignedStops implements SignedRecordSource {
  readonly kind = "pin-setting";
  readonly #components: SignedStopsComponents;
  readonly #checks = new WeakMap<
    Setting,
    { readonly view: object; readonly problem: Promise<SignatureProblem | undefined> }
  >();

  constructor(components: SignedStopsComponents) {
    this.#components = components;
  }

  /** The document's stops that are newer than those that this node enforces. Anybody may have written them. */
  unverified(): Setting[] {
    return this.#document.all().filter((setting) => this.isUnverified(setting));
  }

  isUnverified(setting: Setting): boolean {
    return this.#published(setting.id) === setting && this.#components.enforced.isNews(setting);
  }

  /** Verifies a signature, once for each state of users and members. @returns undefined if it is valid */
  async problemOf(setting: Setting): Promise<SignatureProblem | undefined> {
    const { signatures, trust } = this.#components;
    const { signature } = setting;
    if (!signature) return "invalid";
    let check = this.#checks.get(setting);
    if (check?.view !== trust.view) {
      const signed = { signature, digest: settingDigest(setting), rights: rightsOf(setting) };
      check = { view: trust.view, problem: signatures.problemOf(signed) };
      this.#checks.set(setting, check);
    }
    return check.problem;
  }

  /** Where the document and this node differ only in the signature, as after a review, gives both the valid one. */
  async reconcileSignatures(): Promise<void> {
    for (const own of this.#components.enforced.all()) {
      const published = this.#published(own.id);
      if (!isSignedAgain(published, own)) continue;
      if (await this.#hasBetterSignature(published, own)) await this.#takeSignature(published);
      else if ((await this.problemOf(own)) === undefined && this.#published(own.id) === published)
        await this.#publishOwn(own.id);
    }
  }

  async list(): Promise<readonly SignedRecord[]> {
    const listed: SignedRecord[] = [];
    for (const own of this.#components.enforced.all()) {
      const published = this.#published(own.id);
      // A change of password has to carry over the signature that joining nodes will find in the document.
      const isRenewed = isSignedAgain(published, own) && (await this.#hasBetterSignature(published, own));
      listed.push(...(await this.#listed(isRenewed ? published : own, { isAccepted: true })));
    }
    for (const setting of this.unverified())
      listed.push(...(await this.#listed(setting, { isAccepted: false })));
    return listed;
  }

  async #listed(setting: Setting, { isAccepted }: { readonly isAccepted: boolean }): Promise<SignedRecord[]> {
    const { calls, enforced } = this.#components;
    const { id, signature } = setting;
    if (!signature) return [];
    const own = enforced.get(id);
    const problem = await this.problemOf(setting);
    const isEnforced = own !== undefined && activeStopIn(own) !== undefined;
    // Removing a forgery must not clear the genuine stop that it names.
    const mayBeForged = !isAccepted && (problem === "invalid" || (isEnforced && own.version > 0));
    const stop = activeStopIn(setting);
    const clear = stop && ((call: CallContext) => calls.call(clearStopOfAll, { stops: stop.id }, call));
    const discard = isAccepted ? undefined : (call: CallContext) => this.#discard(setting, call);
    return [
      {
        key: isAccepted ? id : `${id} (unverified)`,
        signature,
        digest: settingDigest(setting),
        rights: rightsOf(setting),
        description: describe(setting),
        problem,
        isInEffect: isAccepted,
        isObsolete: stop === undefined && !isEnforced,
        keep: (call) => this.#signAgain(setting, call),
        remove: (mayBeForged ? undefined : clear) ?? discard,
      },
    ];
  }

  async #signAgain(setting: Setting, call: CallContext): Promise<void> {
    const { clock, keep } = this.#components;
    if (this.isUnverified(setting) && setting.version > clock.now() + MAX_VERSION_LEAD) {
      throw new MeshError(
        "FAILED_PRECONDITION",
        "This record's version is so high that no change could replace it. Remove it instead",
      );
    }
    const signed = { ...setting, signature: await signRecord(call, settingDigest(setting)) };
    if ((await this.problemOf(signed)) !== undefined) {
      throw new MeshError("PERMISSION_DENIED", "You do not have the rights to sign this setting", {
        manual: "concepts/signatures",
      });
    }
    if (this.isUnverified(setting)) await keep(signed);
    const own = this.#ownLike(setting);
    if (own === undefined) return;
    // The document goes first, because a valid signature there would replace the new one here.
    await this.#document.put(own.id, { ...own, signature: signed.signature });
    await this.#takeSignature(signed);
  }

  async #discard(setting: Setting, { requester }: CallContext): Promise<void> {
    const refusal = refusalOf(requester, rightsOf(setting));
    if (refusal !== undefined) throw new MeshError("PERMISSION_DENIED", refusal);
    if (this.isUnverified(setting)) await this.#publishOwn(setting.id);
  }

  async #takeSignature(setting: Setting): Promise<void> {
    const { signature } = setting;
    const own = this.#ownLike(setting);
    if (own !== undefined && own.signature !== signature) await this.#components.keep({ ...own, signature });
  }

  /** A valid signature in the document always wins, so that all nodes agree. One that is up for review is still better than none. */
  async #hasBetterSignature(published: Setting, own: Setting): Promise<boolean> {
    const problem = await this.problemOf(published);
    return problem === undefined || (!own.signature && problem !== "invalid");
  }

  /** It also replaces a forgery with a higher version. */
  async #publishOwn(id: string): Promise<void> {
    const own = this.#components.enforced.get(id);
    await (own?.signature ? this.#document.put(id, own) : this.#document.delete(id));
  }

  /** The enforced setting, unless its content has changed since `setting` was read. */
  #ownLike(setting: Setting): Setting | undefined {
    const own = this.#components.enforced.get(setting.id);
    return own !== undefined && settingDigest(own) === settingDigest(setting) ? own : undefined;
  }

  /** A stop counts only under its own key. The collection may also have the quotas and the policy of 0.4.0. */
  #published(id: string): Setting | undefined {
    const setting = this.#document.get(id);
    return setting?.id === id && isStopKey(id) ? setting : undefined;
  }

  get #document(): Collection<Setting> {
    return this.#components.mesh.collection(settingsCollection);
  }
}

function isSignedAgain(published: Setting | undefined, own: Setting): published is Setting {
  if (published === undefined || published.signature === own.signature) return false;
  return settingDigest(published) === settingDigest(own);
}

function activeStopIn(setting: Setting): ReturnType<typeof readStop> {
  const stop = readStop(setting);
  return stop?.clearedBy === undefined ? stop : undefined;
}

function rightsOf(setting: Setting): SignedRecord["rights"] {
  const stop = readStop(setting);
  return stop === undefined ? { anyOf: [] } : [accessTo(stop)];
}

function describe(setting: Setting): string {
  const stop = readStop(setting);
  if (stop === undefined) return "Malformed pin setting";
  return `${stop.clearedBy === undefined ? "Active" : "Clearing of the"} mesh-wide emergency stop of ${stop.since}`;
}
