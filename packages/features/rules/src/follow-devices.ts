// Saves rules again after a device was moved, or has changed its id.
import { isDeepStrictEqual } from "node:util";
import type { Renaming } from "@pi-controller/device-model";
import { type CallContext, demand } from "@pi-controller/procedures";
import { errorMessage } from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import { blocksOf, createRule, devicesOf, ruleInTimeZone } from "./contract/index.ts";
import { Editor, type EditorComponents } from "./editor.ts";
import { asMigrated } from "./migrations/old-copies.ts";
import type { RuleSignaturesContext } from "./ports.ts";
import { copiesOf, type RuleState, verifiedTextOf } from "./progress.ts";
import { currentSpec, type PlacedRule, withoutPlacement } from "./published.ts";
import { renameInRule } from "./renaming.ts";
import { divide, leadOf } from "./shares.ts";
import { genuineSpecOf } from "./verified-spec.ts";

export interface DeviceChange {
  /** By their present names. */
  readonly devices: readonly string[];
  readonly renaming?: Renaming;
  /** Set if the devices, and so their rules, were waiting for a node that has been removed. */
  readonly removedNode?: NodeId | undefined;
  /** The nodes that the devices have yet to reach. The rules wait for those, even if they are up. */
  readonly absentNodes?: readonly NodeId[];
}

type Components = EditorComponents & Pick<RuleSignaturesContext, "signatures">;

/**
 * Saves, as the caller, each rule that has a device's old name, or that now belongs on other nodes. Blocks go first.
 *
 * @returns a warning for each rule that could not be saved
 */
export async function followDevices(
  components: Components,
  change: DeviceChange,
  call: CallContext,
): Promise<string[]> {
  const { changes } = components;
  const { devices, removedNode, renaming } = change;
  const states = () => [
    ...changes.states(),
    ...(removedNode === undefined ? [] : changes.strandedOn(removedNode)),
  ];
  const changed = new Set(renaming === undefined ? devices : [renaming.from]);
  // A move that was interrupted may have taken a thermostat or sequence along, but not the rules that use its device.
  for (const { name, intended } of renaming === undefined ? changes.states() : [])
    if (intended.some(({ spec }) => devicesOf(spec).some((each) => devices.includes(each))))
      changed.add(name);
  const tried = new Set<string>();
  const warnings: string[] = [];
  const isDue = ({ name, intended }: RuleState) =>
    !tried.has(name) &&
    intended.some(
      (copy) =>
        devicesOf(copy.spec).some((device) => changed.has(device)) &&
        (renaming !== undefined || isMisplaced(components, copy)),
    );
  for (let due = states().filter(isDue); due.length > 0; due = states().filter(isDue)) {
    for (const state of due.toSorted((one, other) => Number(blocks(other)) - Number(blocks(one)))) {
      tried.add(state.name);
      await saveAgain(components, state, change, { ...call, isCarriedOver: true }).catch((error: unknown) =>
        warnings.push(`The rule ${state.name} did not follow: ${errorMessage(error)}`),
      );
      // A thermostat or a sequence is a device too, which has moved with its rule.
      if (renaming === undefined) changed.add(state.name);
    }
  }
  return warnings;
}

function blocks({ intended }: RuleState): boolean {
  return intended.some(({ spec }) => blocksOf(spec).length > 0);
}

function isMisplaced({ devices }: Components, { node, spec }: PlacedRule): boolean {
  const shares = divide(spec, devices, leadOf(spec, node));
  if (spec.placement !== undefined) return !isDeepStrictEqual(shares, spec.placement.shares);
  return shares.length > 1 || shares[0].node !== node;
}

async function saveAgain(
  components: Components,
  state: RuleState,
  { absentNodes = [], renaming }: DeviceChange,
  call: CallContext,
): Promise<void> {
  const { calls, nodes, timeZone } = components;
  const [latest] = copiesOf(state);
  const signed = verifiedTextOf(state) ?? (await genuineSpecOf(components, latest));
  if (signed === undefined && latest.template !== undefined)
    throw new MeshError(
      "FAILED_PRECONDITION",
      `Edit it, or the template ${latest.template} that has made it`,
    );
  if (signed === undefined)
    throw new MeshError("FAILED_PRECONDITION", "Nobody has signed it. Check it, and save it again");
  const running = asMigrated(signed, latest.spec, state.change !== undefined);
  const spec = withoutPlacement(currentSpec({ ...latest, spec: running }, timeZone()));
  const renamed = renaming === undefined ? spec : renameInRule(spec, renaming);
  const request = latest.followsZone === true ? ruleInTimeZone(renamed, undefined) : renamed;
  if (state.intended.every(({ node }) => !nodes.all().includes(node))) {
    await calls.call(createRule, { ...request, allowPending: true }, call);
    return;
  }
  demand(call.requester, { verb: "update", resource: "rules", name: spec.name });
  await new Editor(components).update(
    request,
    { absentNodes, allowPending: true, isConfirmed: true },
    { ...call, ifMatch: undefined, tell: () => {} },
  );
}
