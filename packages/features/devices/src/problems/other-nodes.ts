// The problems of devices that their own nodes cannot report.
import { type DeviceInfo, nameOf } from "@pi-controller/device-model";
import { nodeProblemKey, type Problem } from "@pi-controller/feature/problems";
import type { NodeId } from "@pi-controller/schema";
import type { Namesakes } from "../catalog.ts";
import type { DevicesContext } from "../ports.ts";
import { about } from "./subject.ts";

type Components = Pick<DevicesContext, "membership" | "network">;

/** @param all the devices of the whole mesh */
export function meshWideProblems(components: Components, all: readonly Namesakes[]): Problem[] {
  const byNode = Map.groupBy(
    all.map(([{ info }]) => info),
    ({ node }) => node,
  );
  byNode.delete(components.network.self);
  const ofNodes = [...byNode].flatMap(([node, devices]) => problemsOf(components, node, devices));
  const duplicates = all.filter(({ length }) => length > 1).map((each) => duplicateName(components, each));
  return [...ofNodes, ...duplicates].map((problem) => ({ ...problem, isMeshWide: true }));
}

function problemsOf({ membership }: Components, node: NodeId, devices: readonly DeviceInfo[]): Problem[] {
  if (["alive", "suspect"].includes(membership.stateOf(node))) return [];
  return devices.map((info) => ({
    // Its thermostat is on the same node, and so has an entry of its own.
    ...about({ info, neighbours: [], nodeName: membership.nameOf(node) }, "is not responding"),
    key: `device ${info.name}`,
    text: "It cannot be read or operated while its node is down.",
    remedy: "Bring its node back, or move it to another one.",
    causes: [nodeProblemKey(node)],
  }));
}

function duplicateName({ membership }: Components, namesakes: Namesakes): Problem {
  const [{ info }] = namesakes;
  const nodeNames = namesakes.map(({ node }) => membership.nameOf(node)).sort();
  return {
    ...about({ info, neighbours: [], nodeName: membership.nameOf(info.node) }, "exists more than once"),
    key: `duplicate ${info.name}`,
    title: `Several nodes have a device named ${nameOf(info)}`,
    text: `They are ${nodeNames.join(" and ")}.`,
    remedy: "Delete all but one of these devices.",
  };
}
