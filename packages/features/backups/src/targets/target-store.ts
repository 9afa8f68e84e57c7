import { isAbsolute } from "node:path";
import type { FeatureContext } from "@pi-controller/feature";
import { ResourceStore, type SecretField, secretDigestOf } from "@pi-controller/feature/resources";
import { type Candidate, type Placement, secretsFormat } from "@pi-controller/feature/secrets";
import type { CallContext } from "@pi-controller/procedures";
import { rendezvousOrder } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import { backupTargets, MAX_STANDBYS, type TargetSpec } from "../contract/target.ts";
import type { manifest } from "../manifest.ts";
import { type FormerTarget, formerTargetIn, formerTargets, isRetired } from "../migrations/targets.ts";
import type { TargetRecord } from "../records.ts";
import type { TargetSettings } from "./copy-target.ts";

interface NewTarget extends Pick<TargetSpec, "id" | "isApproved" | "mountPoint" | "node"> {
  readonly settings: TargetSettings;
}

/** The targets that users have signed, and the logins that this node holds. A folder has none, and only its node copies to it. */
export class TargetStore {
  readonly resources: ResourceStore<TargetSpec>;
  readonly logins: SecretField<TargetSpec>;
  readonly #context: FeatureContext<typeof manifest>;

  constructor(context: FeatureContext<typeof manifest>) {
    const { nodes, state, trust } = context;
    this.#context = context;
    this.resources = new ResourceStore<TargetSpec>(context, backupTargets, {
      isCautious: (spec) => spec === undefined,
      isGone: ({ spec }) => isAbsolute(spec.place) && trust.view.revocations.has(spec.node),
      describe: ({ node, place }) => `Backup target ${place} on ${nodes.nameOf(node)}`,
      titleOf: ({ node, place }) => `${place} on ${nodes.nameOf(node)}`,
      parts: { fields: ["isRemoved"] },
      secret: {
        context,
        file: state.open("targets", secretsFormat),
        placementOf: (spec) => ({ recipients: this.nodesOf(spec) }),
        placementOfOthers: (secret) => this.#placementOfFormer(secret),
      },
      formerly: formerTargets,
    });
    this.logins = this.resources.secret as SecretField<TargetSpec>;
  }

  /** The targets whose settings this node has. */
  ids(): string[] {
    const signed = this.resources.all().map(({ name }) => name);
    const former = this.#former().map(({ id }) => id);
    return [...new Set([...signed, ...former])].filter((id) => this.settingsOf(id) !== undefined);
  }

  settingsOf(id: string): TargetSettings | undefined {
    const spec = this.resources.find(id)?.spec;
    if (this.removedAt(id) !== undefined) return undefined;
    if (spec?.kind === undefined) return this.#formerOf(id)?.settings;
    if (spec.kind !== "folder") return this.logins.reveal(spec).login ?? undefined;
    return spec.node === this.#context.nodes.self ? { kind: spec.kind, place: spec.place } : undefined;
  }

  /** That of a server's login. */
  digestOf(id: string): string | undefined {
    const spec = this.resources.find(id)?.spec;
    if (spec?.kind !== undefined) return secretDigestOf(spec) ?? undefined;
    const former = this.#formerOf(id);
    return former?.settings.kind === "folder" ? undefined : former?.secretDigest;
  }

  /** The node that it was added on. */
  homeOf(id: string): NodeId | undefined {
    return this.resources.find(id)?.spec.node ?? this.#formerOf(id)?.home;
  }

  /** The holders of a server's login, in the order in which they take over. Empty unless this node is one, and can check them. */
  holdersOf(id: string): readonly NodeId[] {
    const digest = this.digestOf(id);
    const { secrets } = this.logins;
    return digest === undefined || secrets.get(digest) === undefined ? [] : secrets.holdersOf(digest);
  }

  /** When a user removed it. */
  removedAt(id: string): string | undefined {
    const [main] = this.resources.log.headsOf({ id, part: "" });
    const [former] = this.resources.log.headsOf({ id, part: "isRemoved" });
    if (main?.content === null) return main.changedAt;
    return former?.content ? former.changedAt : undefined;
  }

  /** Whether a node's record is of a target that has been removed. */
  isObsolete({ id, secretDigest }: Pick<TargetRecord, "id" | "secretDigest">): boolean {
    if (this.removedAt(id) !== undefined) return true;
    return (
      this.resources.find(id)?.spec.kind === undefined &&
      isRetired(this.#context.documents.mesh, secretDigest)
    );
  }

  /**
   * The members in the order in which they stand in where a signature names too few nodes: those that an admin has approved,
   * then those with a join token, each oldest first. It rests on signed admissions alone, so no document can move a member up.
   */
  substitutes(): NodeId[] {
    const { nodes, trust } = this.#context;
    const rank = (node: NodeId): string => {
      const member = trust.view.members.get(node);
      // The sponsor of a token's node chooses the date.
      return `${member?.admittedBy.kind === "authority" ? 0 : 1} ${member?.issuedAt} ${node}`;
    };
    return nodes.all().toSorted((one, other) => (rank(one) < rank(other) ? -1 : 1));
  }

  /** A target's own node, its signed standbys, and substitutes for those that a server lacks. */
  nodesOf({ node, place, standbys }: TargetSpec): NodeId[] {
    if (isAbsolute(place)) return [node];
    const members = this.substitutes().filter((each) => each !== node);
    const signed = standbys.filter((each) => members.includes(each));
    return [node, ...[...new Set([...signed, ...members])].slice(0, MAX_STANDBYS)];
  }

  /** Signs a target with the standbys that suit it now. @throws MeshError as `ResourceStore.edit` */
  save({ settings, ...target }: NewTarget, call: CallContext): Promise<void> {
    const { kind, place } = settings;
    const server = { login: settings, standbys: this.standbysFor(target) };
    return this.resources.save(
      { ...target, kind, place, ...(kind === "folder" ? { login: null, standbys: [] } : server) },
      call,
    );
  }

  /** Also removes a target that no user has signed. @throws MeshError as `ResourceStore.edit` */
  async remove(id: string, call: CallContext): Promise<void> {
    const { log } = this.resources;
    await log.adopt();
    if (this.resources.find(id) !== undefined) return this.resources.delete(id, call);
    this.resources.requireRevisions([id], call);
    const heads = log.headsOf({ id, part: "" });
    await log.commit(
      { id, name: id },
      [{ part: "", content: null, heads, replaces: heads, rank: "cautious" }],
      call,
    );
  }

  /** Those that have the login already come first, then those at the node's site, since a NAS may be out of reach from others. */
  standbysFor({ id, node }: Pick<TargetSpec, "id" | "node">): NodeId[] {
    const { nodes, siteOf } = this.#context;
    const digest = this.digestOf(id);
    const holders = digest === undefined ? [] : this.logins.secrets.holdersOf(digest);
    const merit = (each: NodeId) =>
      2 * Number(holders.includes(each)) + Number(siteOf(each) === siteOf(node));
    const others = nodes.all().filter((each) => each !== node && nodes.isAlive(each));
    return rendezvousOrder("backup-targets\0", others)
      .toSorted((one, other) => merit(other) - merit(one))
      .slice(0, MAX_STANDBYS);
  }

  #former(): (FormerTarget & { readonly secretDigest: string })[] {
    return this.logins.secrets.all().flatMap(([secretDigest, { text }]) => {
      const target = text.startsWith("{") ? formerTargetIn(text) : undefined;
      return target && !isRetired(this.#context.documents.mesh, target.digest)
        ? [{ ...target, secretDigest }]
        : [];
    });
  }

  #formerOf(id: string) {
    return this.#former().find((target) => target.id === id);
  }

  #placementOfFormer({ isHeld, text = "" }: Candidate): Placement | "kept" | undefined {
    const target = formerTargetIn(text);
    if (target === undefined || this.isObsolete({ id: target.id, secretDigest: target.digest ?? "" }))
      return undefined;
    const { home = this.#context.nodes.self, id, settings } = target;
    const spec = this.resources.find(id)?.spec;
    if (spec?.kind !== undefined) return undefined;
    // No other node may make this one write to a folder.
    if (settings.kind === "folder") return isHeld ? "kept" : undefined;
    const isMissing = spec?.place === settings.place && this.#formerOf(id) === undefined;
    if (spec?.isApproved === true && (isHeld || isMissing)) return { recipients: this.nodesOf(spec) };
    return isHeld ? { recipients: [home], copies: 0, isUsedHere: true } : undefined;
  }
}
