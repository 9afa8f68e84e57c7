import { type Clock, rendezvousOrder } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import type { BackupNodes } from "../ports.ts";
import type { TargetRecord } from "../records.ts";

/** Long enough for a restart or an upgrade. */
const DOWN_FOR_MS = 3_600_000;
/** A standby takes over at its next pass, which may have to wait for a running copy. */
const TAKE_OVER_WITHIN_MS = 600_000;
/** The user may not want the target any more, so the warning on the Backups page expires. */
const WARN_OF_REMOVAL_FOR_MS = 7 * 24 * 3_600_000;

export interface TargetWatchComponents {
  readonly clock: Pick<Clock, "monotonic">;
  readonly nodes: Pick<BackupNodes, "all" | "isAlive" | "nameOf" | "self">;
  /** Called on one node when a target begins to fail. @param node the target's, or this one if that is no longer a member */
  readonly onCopyFailed?: (target: string, problem: string, node: NodeId) => void;
}

export interface WatchedTarget extends Pick<TargetRecord, "copies" | "id" | "place" | "standbys"> {
  readonly node: NodeId;
}

interface Sighting extends WatchedTarget {
  /** Remembered, because a removed node has no name. */
  readonly nodeName: string;
  /** When its node was last alive, or else when the watch first saw it, by the monotonic clock. */
  readonly aliveMs: number;
  readonly isReported: boolean;
}

/** Reports the targets whose node is down or was removed from the mesh, unless another has taken over. It stores nothing. */
export class TargetWatch {
  readonly #components: TargetWatchComponents;
  #sightings = new Map<string, Sighting>();
  #removed: readonly (Sighting & { readonly removedMs: number })[] = [];

  constructor(components: TargetWatchComponents) {
    this.#components = components;
  }

  /** Names a target that was lost with its node, and is not among these again. The next check may be a while off. */
  problem(targets: readonly WatchedTarget[]): string | null {
    const first = this.#removed.find(({ place }) => !targets.some((target) => target.place === place));
    return first === undefined ? null : removalText(first);
  }

  /**
   * @param targets those of all members
   * @param newestBackup the id of the newest backup that targets should have
   */
  check(targets: readonly WatchedTarget[], newestBackup: string | undefined): void {
    const { clock, nodes } = this.#components;
    const nowMs = clock.monotonic();
    const members = nodes.all();
    const orphans = [...this.#sightings.values()].filter(({ node }) => !members.includes(node));
    const awaited = orphans.filter(
      ({ aliveMs, standbys = [] }) =>
        standbys.some((node) => nodes.isAlive(node)) && nowMs - aliveMs < TAKE_OVER_WITHIN_MS,
    );
    const removed = orphans.filter((target) => !awaited.includes(target));
    const isMissed = ({ place }: WatchedTarget) => !targets.some((target) => target.place === place);
    for (const target of removed.filter(isMissed)) this.#report(target.id, removalText(target), nodes.self);
    this.#removed = [...this.#removed, ...removed.map((target) => ({ ...target, removedMs: nowMs }))].filter(
      (target) => isMissed(target) && nowMs - target.removedMs < WARN_OF_REMOVAL_FOR_MS,
    );
    const sightings = [...awaited, ...targets.map((target) => this.#checkNodeOf(target, newestBackup))];
    this.#sightings = new Map(sightings.map((each) => [each.id, each]));
  }

  #checkNodeOf(target: WatchedTarget, newestBackup: string | undefined): Sighting {
    const { clock, nodes } = this.#components;
    const { copies, id, node, place } = target;
    const nowMs = clock.monotonic();
    const nodeName = nodes.nameOf(node);
    const before = nodes.isAlive(node) ? undefined : this.#sightings.get(id);
    const { aliveMs = nowMs, isReported = false } = before ?? {};
    const isBehind = newestBackup !== undefined && !copies.includes(newestBackup);
    const isDue = !isReported && isBehind && nowMs - aliveMs >= DOWN_FOR_MS;
    if (isDue) {
      const advice = "Start that node, or add the target on another one";
      this.#report(id, `${nodeName} is down, so ${place} lacks the newest backup. ${advice}`, node);
    }
    return { ...target, nodeName, aliveMs, isReported: isReported || isDue };
  }

  #report(target: string, problem: string, node: NodeId): void {
    const { nodes, onCopyFailed } = this.#components;
    const alive = nodes.all().filter((each) => nodes.isAlive(each));
    if (rendezvousOrder(`${target}\0`, alive)[0] === nodes.self) onCopyFailed?.(target, problem, node);
  }
}

function removalText({ nodeName, place }: Sighting): string {
  return `${nodeName} was removed from the mesh, so ${place} gets no more backups. Add the target on another node`;
}
