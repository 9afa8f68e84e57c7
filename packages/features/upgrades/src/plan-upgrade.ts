import { comparePackageVersions } from "@pi-controller/hosts/package";
import {
  batchesOf,
  concurrently,
  inBatches,
  type OperationPlan,
  type PlannedStep,
} from "@pi-controller/operations";
import { MeshError, type NodeId } from "@pi-controller/schema";
import type { SignedPackage } from "./contract/index.ts";
import { type NodeVersionView, type Rollout, UPGRADE_SUBJECT } from "./contract/index.ts";

export interface UpgradePlanOptions extends Omit<Rollout, "labels"> {
  /** The node that received the request. It goes last, so that its page stays available. */
  readonly self: NodeId;
  readonly nodes: readonly NodeVersionView[];
  /** The validly signed packages, newest version first. */
  readonly packages: readonly SignedPackage[];
  /** Defaults to the newest package. */
  readonly version?: string | undefined;
}

/**
 * The most turns in one upgrade. Each takes minutes, as does its rollback, and the user's signature expires after 12 hours. After
 * that, no rollback would be possible.
 */
export const MAX_TURNS = 150;
/** The most nodes in one operation, however large its batches. Its plan has to fit into the mesh document. */
export const MAX_BATCHED_NODES = 300;
/** From this many turns, a plan recommends batches. */
const MANY_TURNS = 30;

export const UPGRADE_ACTIONS = { fetch: "upgrades.fetch", install: "upgrades.install" } as const;

type Upgradable = NodeVersionView & { readonly version: string };

/**
 * Plans an upgrade in which all nodes fetch the package first, and then install it: one node alone, and the others in batches.
 *
 * @throws MeshError FAILED_PRECONDITION, with advice, if there is nothing to upgrade or a package is missing
 */
export function upgradePlan(options: UpgradePlanOptions): OperationPlan {
  const { batchSize = 1, healthyWithinMs, maxFailures, nodes, packages, self } = options;
  const to = options.version ?? packages[0]?.version;
  if (to === undefined) fail("This mesh has no Pi-Controller packages: upload one first");
  const able = nodes.filter((node): node is Upgradable => node.obstacle === null && node.version !== null);
  const older = able.filter(({ version }) => comparePackageVersions(version, to) < 0);
  const present = older
    .filter(({ isAlive }) => isAlive)
    .toSorted((a, b) => Number(a.id === self) - Number(b.id === self));
  const isAlone = ({ id }: Upgradable) => id === self;
  const turns = batchesOf(present.slice(0, MAX_BATCHED_NODES), { batchSize, isAlone }).slice(0, MAX_TURNS);
  const chosen = turns.flat();
  const away = older.filter(({ isAlive }) => !isAlive);
  if (chosen.length === 0) {
    const reason =
      away.length === 0
        ? `No node can be upgraded to ${to}: all eligible nodes already run that version or a newer one`
        : `All nodes that are older than ${to} are down: ${namesOf(away)}`;
    fail([`${reason}.`, ...remarksOn({ nodes, away: [], later: 0 })].join(" "));
  }
  const fileOf = ({ architecture }: Upgradable) =>
    packages.find((each) => each.version === to && each.architecture === architecture);
  const without = chosen.filter((node) => fileOf(node) === undefined);
  if (without.length > 0) {
    const missing = [...new Set(without.map(({ architecture }) => architecture))].join(" and ");
    fail(
      `This mesh has no verified package of ${to} for ${missing} (needed by ${namesOf(without)}): upload one`,
    );
  }
  const stepOf = (name: keyof typeof UPGRADE_ACTIONS, node: Upgradable, title: string, input = {}) => {
    const { sha256 = "", bytes = 0 } = fileOf(node) ?? {};
    return {
      id: `${name}.${chosen.indexOf(node) + 1}`,
      node: node.id,
      action: UPGRADE_ACTIONS[name],
      input: { version: to, sha256, bytes, ...input },
      title,
    };
  };
  const install = (node: Upgradable) => {
    const title = titleFor([node], `Upgrade ${node.name} from ${node.version} to ${to}`);
    return stepOf("install", node, title, { healthyWithinMs });
  };
  const steps = inBatches([
    concurrently(chosen.map((node) => stepOf("fetch", node, `Copy ${to} to ${node.name}`))),
    ...turns.map((turn) => concurrently(turn.map(install))),
  ]);
  return {
    kind: "upgrades.start",
    title: titleFor(chosen, `Upgrade Pi-Controller to ${to}`),
    subject: { type: "mesh", id: UPGRADE_SUBJECT },
    steps,
    remarks: [
      ...simulationRemarks(chosen),
      "Each node is unavailable for a few seconds. Pins keep their level, or switch to their configured safe state.",
      ...rolloutRemarks(turns, options),
      ...remarksOn({ nodes, away, later: present.length - chosen.length }),
    ].map((remark) => remark.slice(0, 500)),
    access: { verb: "create", resource: "upgrades" },
    onFailure: maxFailures === undefined ? "undo" : "keep",
    onAway: "leave-out",
    ...(maxFailures !== undefined && { tolerance: { nodes: maxFailures, trial: UPGRADE_ACTIONS.install } }),
  };
}

/** Whether a step of `upgradePlan` installs this version. The view of an operation has no inputs, so the title has to tell. */
export function isInstallOf({ id, title }: Pick<PlannedStep, "id" | "title">, version: string): boolean {
  return id.startsWith("install.") && title.replace(/ \(simulated\)$/, "").endsWith(` to ${version}`);
}

function rolloutRemarks(
  turns: readonly (readonly Named[])[],
  { batchSize = 1, maxFailures }: UpgradePlanOptions,
): readonly string[] {
  const first = namesOf(turns[0] ?? []);
  const stop = maxFailures === 0 ? "any node fails" : `${first} fails, or more than ${maxFailures} in all`;
  return [
    batchSize > 1 &&
      turns.length > 1 &&
      `${first} goes first, and the others follow up to ${batchSize} at a time.`,
    maxFailures !== undefined &&
      `The upgrade stops if ${stop}. Only a node that fails rolls back, and cancelling rolls nothing back.`,
    turns.length >= MANY_TURNS &&
      `These ${turns.length} turns, and any rollback, must end within 12 hours. Larger batches are quicker.`,
  ].filter((remark) => remark !== false);
}

/** Explains which nodes are left out of an upgrade, and why. */
export function remarksOn({
  away,
  later,
  nodes,
}: {
  readonly nodes: readonly Pick<NodeVersionView, "name" | "obstacle">[];
  readonly away: readonly Named[];
  /** The number of nodes beyond the limit of one upgrade. */
  readonly later: number;
}): readonly string[] {
  const obstructed = Map.groupBy(
    nodes.filter(({ obstacle }) => obstacle !== null),
    ({ obstacle }) => obstacle,
  );
  return [
    ...(later === 0
      ? []
      : [`${later} more nodes are left for later: run the upgrade again when this one has finished.`]),
    ...(away.length === 0
      ? []
      : [
          `Down: ${namesOf(away)}. Start again once all nodes are back; those that are up to date are left alone.`,
        ]),
    ...[...obstructed].map(([obstacle, those]) => `Not upgraded: ${namesOf(those)}. ${obstacle}.`),
  ];
}

type Named = Pick<NodeVersionView, "name">;
type MaybeSimulated = Pick<NodeVersionView, "name" | "simulated">;

/** Marks the title of an upgrade or a step if any of its nodes is simulated. Titles also appear in events. */
export function titleFor(nodes: readonly MaybeSimulated[], title: string): string {
  const count = nodes.filter(({ simulated }) => simulated).length;
  if (count === 0) return title;
  return `${title} (${count === nodes.length ? "simulated" : "partly simulated"})`;
}

/** Names the simulated nodes of an upgrade, if it has any. */
export function simulationRemarks(nodes: readonly MaybeSimulated[]): readonly string[] {
  const simulated = nodes.filter((node) => node.simulated);
  return simulated.length === 0 ? [] : [`Nothing is installed on simulated nodes: ${namesOf(simulated)}.`];
}

export function namesOf(nodes: readonly Named[]): string {
  const names = nodes.slice(0, 10).map(({ name }) => name);
  return names.join(", ") + (nodes.length > 10 ? ` and ${nodes.length - 10} more` : "");
}

export function fail(message: string): never {
  throw new MeshError("FAILED_PRECONDITION", message);
}
