import type { Problem } from "@pi-controller/feature/problems";
import type { OperationPlan, OperationView, StepContext } from "@pi-controller/operations";
import type { CallContext } from "@pi-controller/procedures";
import { SerialQueue, type Service, sleep, unlessLate } from "@pi-controller/runtime";
import { fieldError, MeshError, type NodeId } from "@pi-controller/schema";
import type { Rollout } from "../contract/rollout.ts";
import { type ChosenSource, checkFromNode, type UpdateStatus } from "../contract/updates.ts";
import { withDeviceRemarks } from "../device-remarks.ts";
import { fail } from "../plan-upgrade.ts";
import { releaseProblems } from "../problems.ts";
import { ageWarning, overdueWarning } from "./check-history.ts";
import { deleteOwnRecords } from "./check-records.ts";
import type { ReleaseOrigin, UpdateSetting } from "./components.ts";
import { type Download, downloadPackage } from "./download-package.ts";
import { readReleaseKey } from "./openpgp.ts";
import { type UpdatePlan, updatePlan, withDownloads } from "./plan-update.ts";
import { expiryWarning } from "./publisher-keys.ts";
import {
  ANSWER_WITHIN_MS,
  type CheckerComponents,
  ReleaseChecker,
  type ReleaseSource,
} from "./release-checker.ts";
import { releaseView } from "./release-view.ts";

type Components = CheckerComponents & { readonly setting: UpdateSetting };

interface Wanted extends Rollout {
  readonly version?: string | undefined;
}

/** The release that a node has found, or why no node has found one. */
type Found = { readonly node: NodeId; readonly version: string } | { readonly problem: string };

/** How many nodes try when a user waits for the result. */
const MAX_TRIES = 3;
const OTHER_NODE_WITHIN_MS = ANSWER_WITHIN_MS + 5_000;
const ADVICE = {
  address: "Give the address of the release folder (--address)",
  releaseKey: "Give the text of the release's pi-controller-root.asc (--release-key)",
} as const;
const NO_ORIGIN = "This node was not installed from a release, so it has no address or key to check with";

/** The use cases of updates. It runs a `ReleaseChecker` for the current setting. */
export class Updates implements Service {
  readonly name = "updates";
  readonly #components: Components;
  readonly #origin: ReleaseOrigin | undefined;
  /** The revision of the setting that `#checker` belongs to. */
  #followed: string | undefined;
  #checker: ReleaseChecker | undefined;
  /** Replaces one checker at a time. */
  readonly #following = new SerialQueue();

  constructor(components: Components, origin: ReleaseOrigin | undefined) {
    this.#components = components;
    this.#origin = origin;
  }

  async start(): Promise<void> {
    await this.#current();
  }

  async stop(): Promise<void> {
    await this.#following.run(async () => this.#checker?.stop());
  }

  /** Starts or stops checking after the setting has changed. */
  async followSetting(): Promise<void> {
    if ((await this.#current()) === undefined) await deleteOwnRecords(this.#components);
  }

  /** @throws MeshError INVALID_ARGUMENT, naming the field, if this node could not check there */
  async validate(chosen: ChosenSource): Promise<void> {
    if ((await this.#sourceOf(chosen)) !== undefined) return;
    const field = chosen.address === undefined && this.#origin === undefined ? "address" : "releaseKey";
    const message =
      chosen[field] === undefined
        ? `is required, because this node was not installed from a release. ${ADVICE[field]}`
        : "must be a complete Ed25519 key, as gpg --armor --export writes it";
    throw fieldError(`Cannot check for updates: ${field}`, field, message);
  }

  /** The status while checks are on. */
  async status(): Promise<UpdateStatus> {
    const { nodes, now } = this.#components;
    const checker = await this.#current();
    const release = await checker?.records.latestRelease();
    const history = checker?.records.history() ?? { success: undefined, failures: [] };
    const [failure] = history.failures;
    const problem = failure === undefined ? null : `${nodes.nameOf(failure.node)}: ${failure.message}`;
    const overdue = checker && overdueWarning(history, checker.setting.changedAt, now());
    const keys = await checker?.keys.current();
    const root = keys?.chain.at(-1)?.rootKey;
    const expired = keys && release && expiryWarning(keys, now());
    return {
      enabled: true,
      address: checker?.source.address ?? null,
      keyFingerprint: keys?.releaseKey.fingerprint ?? null,
      ...(root && { rootFingerprint: root.fingerprint }),
      release: release === undefined ? null : releaseView(this.#components, release),
      checkedAt: history.success?.at ?? null,
      checkedBy: history.success === undefined ? null : nodes.nameOf(history.success.node),
      problem: checker === undefined ? NO_ORIGIN : problem,
      warning: overdue ?? expired ?? (release && ageWarning(release.publishedAt, now())) ?? null,
    };
  }

  /** The problems while checks are on. */
  async problems(): Promise<Problem[]> {
    const failures = (await this.#current())?.records.history().failures ?? [];
    const isRefused = failures.some(({ isRefusal }) => isRefusal);
    return releaseProblems(await this.status(), isRefused);
  }

  /** Checks now. A failure is part of the status. @throws MeshError FAILED_PRECONDITION if checks are off */
  async check(call: CallContext): Promise<UpdateStatus> {
    const found = await this.#find(await this.#required(), call);
    return { ...(await this.status()), problem: "problem" in found ? found.problem : null };
  }

  /** @param version of the setting that the asking node has. @throws MeshError as `ReleaseChecker.check` */
  async checkHere(version: number): Promise<{ version: string; keyListCount: number }> {
    await this.#components.setting.log.adopt();
    const checker = await this.#required();
    if (checker.setting.version !== version) fail("This node does not have the same setting for updates yet");
    const release = await checker.check();
    return { version: release.version, keyListCount: (await checker.keys.current()).chain.length };
  }

  /** @throws MeshError FAILED_PRECONDITION, with advice, if there is nothing to upgrade to */
  async preview(wanted: Wanted, call: CallContext): Promise<OperationView> {
    const { nodes, operations } = this.#components;
    const checker = await this.#required();
    const { missing, upgrade } = await this.#plan(checker, wanted);
    const downloads = missing.map(({ file, url }) => ({ url, record: file }));
    const plan = this.#withDownloads(
      await this.#components.meshVersion.advancedBy(upgrade, wanted),
      downloads,
      checker.order()[0] ?? nodes.self,
    );
    return operations.preview(await withDeviceRemarks(this.#components, plan, call, "upgrade"), call);
  }

  /** Starts the upgrade. @throws MeshError as `preview` and `Operations.start` */
  async install(wanted: Wanted, call: CallContext): Promise<OperationView> {
    const { catalogue, operations } = this.#components;
    const checker = await this.#required();
    const known = await this.#plan(checker, wanted);
    const version = known.missing[0]?.file.version;
    if (version === undefined)
      return operations.start(
        await this.#components.meshVersion.advancedBy(known.upgrade, wanted, call),
        call,
      );
    // This finds a node that reaches the address now, and notices a release that has been replaced since the last check.
    const found = await this.#find(checker, call);
    if ("problem" in found) fail(`Cannot download ${version}. ${found.problem}`);
    if (found.version !== version) fail(replaced(version, found.version));
    // The check may have replaced the key that signed the first plan's checksums.
    const { missing, upgrade } = await this.#plan(checker, { ...wanted, version });
    // Only the user's node can sign for them, so the records are signed now, and stored after the download.
    const downloads: Download[] = [];
    for (const { file, url } of missing)
      downloads.push({ url, record: file, edit: await catalogue.store.prepare(file, call) });
    const plan = await this.#components.meshVersion.advancedBy(upgrade, wanted, call);
    return operations.start(this.#withDownloads(plan, downloads, found.node), call);
  }

  download(download: Download, step: StepContext): Promise<void> {
    return downloadPackage(this.#components, download, step);
  }

  async #plan(
    { keys, records, source }: ReleaseChecker,
    { version, ...rollout }: Wanted,
  ): Promise<UpdatePlan> {
    const { catalogue, nodes, now, versions } = this.#components;
    const release =
      (await records.latestRelease()) ?? fail("No release is known yet. Check for updates first");
    if (version !== undefined && version !== release.version) fail(replaced(version, release.version));
    const stored = await catalogue.views();
    const { address } = source;
    const plan = updatePlan({
      release,
      address,
      stored,
      ...rollout,
      self: nodes.self,
      nodes: versions.selected(rollout),
      isAlive: (node) => nodes.isAlive(node),
    });
    const current = await keys.current();
    const expired = expiryWarning(current, now());
    const origin = `The release is signed with the key ${current.releaseKey.fingerprint}, and comes from ${new URL(address).host}.`;
    const remarks = [origin, ...(expired === undefined ? [] : [`${expired}.`]), ...plan.upgrade.remarks];
    return { ...plan, upgrade: { ...plan.upgrade, remarks } };
  }

  #withDownloads(upgrade: OperationPlan, downloads: readonly Download[], id: NodeId): OperationPlan {
    return withDownloads(upgrade, downloads, { id, name: this.#components.nodes.nameOf(id) });
  }

  /** This node tries first, so that a user does not depend on what other members say. */
  async #find(checker: ReleaseChecker, call: CallContext): Promise<Found> {
    const { calls, clock, nodes } = this.#components;
    const late = () => Promise.reject(new MeshError("DEADLINE_EXCEEDED", "It did not respond in time"));
    const failures: { readonly text: string; readonly isRefusal: boolean }[] = [];
    for (const node of [...new Set([nodes.self, ...checker.order()])].slice(0, MAX_TRIES)) {
      try {
        const checking = calls.call(checkFromNode, { node, setting: checker.setting.version }, call);
        const { keyListCount, version } = await unlessLate(clock, OTHER_NODE_WITHIN_MS, checking, late);
        await this.#awaitRecords(checker, version, keyListCount);
        return { node, version };
      } catch (error) {
        if (!(error instanceof MeshError)) throw error;
        failures.push({
          text: `${nodes.nameOf(node)}: ${error.message}`,
          isRefusal: error.code === "DATA_LOSS",
        });
      }
    }
    // A refusal says more than an outage does.
    return {
      problem: (failures.find(({ isRefusal }) => isRefusal) ?? failures[0])?.text ?? "No node has tried",
    };
  }

  /** Another node's records arrive a moment after its answer. @throws MeshError UNAVAILABLE unless this node accepts them too */
  async #awaitRecords(
    { keys, records }: ReleaseChecker,
    version: string,
    keyListCount: number,
  ): Promise<void> {
    for (let waits = 0; waits < 50; waits++) {
      const { chain } = await keys.current();
      if (chain.length >= keyListCount && (await records.latestRelease())?.version === version) return;
      await sleep(this.#components.clock, 100);
    }
    throw new MeshError("UNAVAILABLE", `It has found ${version}, which this node could not verify`);
  }

  async #required(): Promise<ReleaseChecker> {
    const isOff = this.#components.setting.find() === undefined;
    return (
      (await this.#current()) ??
      fail(
        isOff
          ? "Checks for new releases are off. Turn them on first, on the Updates page or with pictl updates pi-controller enable"
          : NO_ORIGIN,
      )
    );
  }

  /** Replaces the checker if the setting has changed. @returns undefined if this node does not check */
  #current(): Promise<ReleaseChecker | undefined> {
    return this.#following.run(async () => {
      const enabled = this.#components.setting.find();
      const followed = enabled?.revisionId;
      if (followed === this.#followed) return this.#checker;
      await this.#checker?.stop();
      const source = enabled && (await this.#sourceOf(enabled.spec));
      this.#followed = followed;
      this.#checker = enabled && source && new ReleaseChecker(this.#components, enabled, source);
      this.#checker?.start();
      return this.#checker;
    });
  }

  async #sourceOf(chosen: ChosenSource): Promise<ReleaseSource | undefined> {
    const address = chosen.address ?? this.#origin?.address;
    const key = await readReleaseKey(chosen.releaseKey ?? this.#origin?.publicKey ?? "");
    return address === undefined || key === undefined
      ? undefined
      : {
          address: address.replace(/\/+(?:update\.json)?$/, ""),
          key,
          installedLists: this.#origin?.keyLists ?? [],
        };
  }
}

function replaced(wanted: string, latest: string): string {
  return `The latest release is ${latest}, not ${wanted}. Review what is new in it, then try again`;
}
