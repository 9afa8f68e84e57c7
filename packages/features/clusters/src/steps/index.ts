import { oneOf, type StepAction } from "@pi-controller/operations";
import { adoptionSteps, refusedOnAdoptedNode } from "../adoption/steps.ts";
import type { UpkeepComponents } from "../upkeep/components.ts";
import { awaitReady } from "./await-ready.ts";
import { enterCluster, forgetCluster, noteChange, noteTemplate } from "./change-record.ts";
import { changeTemplate } from "./change-template.ts";
import { moveToEtcd, recoverySteps, saveSnapshot } from "./datastore.ts";
import { checkBackup, restoreCluster, startCluster } from "./first-server.ts";
import { joinCluster } from "./join-cluster.ts";
import {
  cordonForUser,
  drainNode,
  forgetNode,
  removeNode,
  retireServer,
  undrainNode,
} from "./leave-cluster.ts";
import { expelUnknownNode, rotateTokens } from "./lock-out.ts";
import { fetchFiles, prepareNode } from "./prepare-node.ts";
import { LocalK3s } from "./run-k3s.ts";
import { upgradeNode } from "./upgrade-node.ts";
import { installKeepalived, setVirtualAddress } from "./virtual-address.ts";

const CHANGES = (["create", "update", "delete"] as const).map(
  (verb) => ({ verb, resource: "clusters" }) as const,
);
/** Restarting, shutting down or updating a node drains it too. */
const DOWNTIME_STEPS = new Set<unknown>([awaitReady, drainNode, undrainNode]);
/** The only steps that a node of an adopted cluster runs. Any node may delete the record of another cluster. */
const ADOPTED_STEPS = new Set<unknown>([...adoptionSteps, ...DOWNTIME_STEPS, cordonForUser, forgetCluster]);

export function clusterSteps(components: UpkeepComponents): readonly StepAction[] {
  const parts = { ...components, k3s: new LocalK3s(components) };
  return [
    installKeepalived,
    setVirtualAddress,
    enterCluster,
    prepareNode,
    fetchFiles,
    startCluster,
    checkBackup,
    restoreCluster,
    joinCluster,
    noteChange,
    saveSnapshot,
    moveToEtcd,
    ...recoverySteps,
    cordonForUser,
    drainNode,
    undrainNode,
    awaitReady,
    upgradeNode,
    changeTemplate,
    noteTemplate,
    retireServer,
    forgetNode,
    removeNode,
    forgetCluster,
    expelUnknownNode,
    rotateTokens,
    ...adoptionSteps,
  ].map((make) => ({
    ...(ADOPTED_STEPS.has(make) ? make(parts) : refusedOnAdoptedNode(components, make(parts))),
    isCoveredBy: DOWNTIME_STEPS.has(make)
      ? oneOf(...CHANGES, { verb: "create", resource: "power" }, { verb: "create", resource: "upgrades" })
      : oneOf(...CHANGES),
  }));
}
