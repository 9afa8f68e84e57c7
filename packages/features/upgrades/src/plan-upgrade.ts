import { comparePackageVersions } from "@pi-controller/hosts/package";
import type { OperationPlan, PlannedStep } from "@pi-controller/operations";
import { MeshError, type NodeId } from "@pi-controller/schema";
import { type NodeVersionView, UPGRADE_SUBJECT } from "./contract/index.ts";
import type { SignedPackage } from "./packages/package-records.ts";

export interface UpgradePlanOptions {
  /** The node that received the request. It goes last, so that its page stays available. */
  readonly self: NodeId;
  readonly nodes: readonly NodeVersionView[];
  /** The validly signed packages, newest version first. */
  readonly packages: readonly SignedPackage[];
  /** Defaults to the newest package. */
  readonly version: string | undefined;
  readonly healthyWithinMs: number;
}

/**
 * The most nodes in one upgrade. Each takes minutes, as does its rollback, and the user's signature expires after 12 hours. After
 * that, no rollback would be possible.
 */
export const MAX_NODES = 150;

type Upgradable = NodeVersionView & { readonly version: string };

/**
 * Plans an upgrade in which all nodes fetch the package first, and then install it one at a time.
 *
 * @throws MeshError FAILED_PRECONDITION, with advice, if there is nothing to upgrade or a package is missing
 */
export function upgradePlan(options: UpgradePlanOptions): OperationPlan {
  const { healthyWithinMs, nodes, packages, self } = options;
  const to = options.version ?? packages[0]?.version;
  if (to === undefined) fail("This mesh has no Pi-Controller packages: upload one first");
  const able = nodes.filter((node): node is Upgradable => node.obstacle === null && node.version !== null);
  const older = able.filter(({ version }) => comparePackageVersions(version, to) < 0);
  const present = older
    .filter(({ isAlive }) => isAlive)
    .toSorted((a, b) => Number(a.id === self) - Number(b.id === self));
  const chosen = present.slice(0, MAX_NODES);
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
  const steps = rollingSteps(chosen, (node) => {
    const { sha256 = "", bytes = 0 } = fileOf(node) ?? {};
    const file = { version: to, sha256, bytes };
    return [
      { id: "fetch", action: "upgrades.fetch", input: file, title: `Copy ${to} to ${node.name}` },
      {
        id: "install",
        action: "upgrades.install",
        input: { ...file, healthyWithinMs },
        title: titleFor([node], `Upgrade ${node.name} from ${node.version} to ${to}`),
      },
    ];
  });
  return {
    kind: "upgrades.start",
    title: titleFor(chosen, `Upgrade Pi-Controller to ${to}`),
    subject: { type: "mesh", id: UPGRADE_SUBJECT },
    steps,
    remarks: [
      ...simulationRemarks(chosen),
      "Each node is unavailable for a few seconds. Pins keep their level, or switch to their configured safe state.",
      ...remarksOn({ nodes, away, later: present.length - chosen.length }),
    ].map((remark) => remark.slice(0, 500)),
    access: { verb: "create", resource: "upgrades" },
    onFailure: "undo",
    onAway: "leave-out",
  };
}

type Step = Pick<PlannedStep, "id" | "action" | "input" | "title">;

/** Prepares all nodes concurrently, and then changes them one at a time. */
export function rollingSteps<Node extends { readonly id: NodeId }>(
  nodes: readonly Node[],
  stepsOf: (node: Node) => readonly [prepare: Step, change: Step],
): readonly PlannedStep[] {
  const planned = nodes.map((node) => ({ node: node.id, steps: stepsOf(node) }));
  const prepared = planned.map(({ steps: [{ id }] }, index) => `${id}.${index + 1}`);
  return planned.flatMap(({ node, steps: [prepare, change] }, index) => [
    { ...prepare, id: `${prepare.id}.${index + 1}`, node, after: [] },
    // No node changes until all are prepared.
    {
      ...change,
      id: `${change.id}.${index + 1}`,
      node,
      after: index === 0 ? prepared : [`${change.id}.${index}`],
    },
  ]);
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
