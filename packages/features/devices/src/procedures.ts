// Connects the feature's procedures to the code that is loaded on their first use.
import type { LazyService } from "@pi-controller/feature/lazy-service";
import { demand, type Implementation, implement, withDryRun } from "@pi-controller/procedures";
import type { DevicesApi } from "./api/devices-api.ts";
import * as contract from "./contract/index.ts";
import type { LocalDevices } from "./local/local-devices.ts";
import type { SurveyComponents } from "./mqtt/discovery/survey.ts";
import {
  checkAtOwner,
  createAtOwner,
  deleteAtOwner,
  liftAtOwner,
  reportAtOwner,
  resetAtOwner,
  setAtOwner,
  updateAtOwner,
} from "./owner-procedures.ts";
import type { BatchPorts, DevicesContext } from "./ports.ts";
import type { ReportUrls } from "./report-urls.ts";

const MAX_WARNING_LENGTH = 500;

export function discoveryProcedure(components: SurveyComponents): Implementation {
  return implement(contract.discoverDevices, async (_, { requester }) => {
    for (const right of contract.USING_BROKER) demand(requester, right);
    const { discover } = await import("./mqtt/discovery/survey.ts");
    return { items: await discover(components) };
  });
}

export function batchProcedures(
  { logger }: Pick<DevicesContext, "logger">,
  ports: BatchPorts | undefined,
): Implementation[] {
  if (ports === undefined) return [];
  return [
    implement(contract.saveBatch, async ({ saves }, call) => {
      const { runBatch } = await import("./batch.ts");
      return { results: await runBatch({ ...ports, logger }, saves, call) };
    }),
  ];
}

export function publicProcedures(api: LazyService<DevicesApi>): Implementation[] {
  return [
    implement(contract.listDevices, async (filter, call) => (await api.load()).list(filter, call)),
    implement(contract.getDevice, async (input, call) => (await api.load()).get(input, call)),
    withDryRun(
      implement(contract.createDevice, async (input, call) => (await api.load()).edits.create(input, call)),
    ),
    withDryRun(
      implement(contract.updateDevice, async (input, call) => (await api.load()).edits.update(input, call)),
    ),
    withDryRun(
      implement(contract.deleteDevice, async (input, call) => (await api.load()).edits.delete(input, call)),
    ),
    implement(contract.renameDevice, async (input, call) => (await api.load()).edits.rename(input, call)),
    implement(contract.cancelDeviceChange, async (input, call) =>
      (await api.load()).edits.cancel(input, call),
    ),
    implement(contract.setDevice, async (input, call) => (await api.load()).set(input, call)),
    implement(contract.resetDevice, async (input, call) => (await api.load()).reset(input, call)),
    implement(contract.liftBlocks, async (input, call) => (await api.load()).lift(input, call)),
    implement(contract.reportValues, async (input, call) => (await api.load()).report(input, call)),
    implement(contract.watchDevices, async (input, call) => (await api.load()).watch(input, call)),
  ];
}

export function ownerProcedures(
  local: LazyService<LocalDevices>,
  urls: Pick<ReportUrls, "inherit">,
): Implementation[] {
  return [
    implement(
      createAtOwner,
      async ({ name, node: _node, arrival, original, values, ...settings }, { beginChange, requester }) => {
        // A user who may not operate the device gets one with default values.
        const mayOperate = requester.refusal(contract.operating(name)) === undefined;
        const creation = {
          by: requester.userName,
          beginChange,
          requester,
          arrival,
          original,
          values: mayOperate ? values : undefined,
        };
        const created = await (await local.load()).editor.create(name, settings, creation);
        // A restored sensor has its former id, for which this node may still have a key that has ended since.
        if (arrival !== undefined && settings.source === "api")
          await urls.inherit(created.record.id, undefined);
        return created;
      },
    ),
    implement(updateAtOwner, async (update, { beginChange, requester }) =>
      (await local.load()).editor.update(update, {
        by: requester.userName,
        beginChange,
        requester,
      }),
    ),
    implement(checkAtOwner, async ({ movedFrom, record }, { requester }) => {
      if (requester.refusal({ verb: "create", resource: "devices" }) !== undefined)
        demand(requester, { verb: "update", resource: "devices", name: record.name });
      await (await local.load()).editor.check(record, movedFrom);
    }),
    implement(deleteAtOwner, async ({ endsGrants, name }, { beginChange, requester }) =>
      (await local.load()).editor.delete(name, {
        by: requester.userName,
        beginChange,
        requester,
        endsGrants,
      }),
    ),
    implement(reportAtOwner, async ({ name, values }, { beginChange }) => {
      const devices = await local.load();
      beginChange?.();
      return devices.acceptReport(name, values);
    }),
    implement(resetAtOwner, async ({ name }, { beginChange, requester }) => {
      const devices = await local.load();
      for (const output of devices.outputsOf(name)) demand(requester, contract.resetting(output));
      beginChange?.();
      let lacking: string[] = [];
      const state = await devices.changeProtection(name, (protections) => {
        lacking = [...new Set(protections.flatMap((each) => each.awaitedRules))];
        return Promise.all(protections.map((each) => each.reset(requester.userName)));
      });
      return lacking.length === 0 ? state : { ...state, warning: unprotectedWarning(lacking) };
    }),
    implement(liftAtOwner, async ({ name, ...lift }, { beginChange, requester }) => {
      const devices = await local.load();
      for (const output of devices.outputsOf(name)) demand(requester, contract.lifting(output));
      beginChange?.();
      return devices.changeProtection(name, async (protections) => {
        const lifts = protections.map((each) => each.lift(lift, requester.userName));
        // Only one of a thermostat's two outputs may be blocked.
        if ((await Promise.allSettled(lifts)).every(({ status }) => status === "rejected")) await lifts[0];
      });
    }),
    implement(setAtOwner, async ({ name, node: _node, ...command }, { beginChange, requester }) => {
      const devices = await local.load();
      beginChange?.();
      const state = await devices.operate(name, command, { type: "user", name: requester.userName });
      return (await devices.stateAfterOutputs(name)) ?? state;
    }),
  ];
}

function unprotectedWarning(rules: readonly string[]): string {
  const text = `It can now run unprotected. Enable these rules, or add them again: ${rules.join(", ")}`;
  return text.slice(0, MAX_WARNING_LENGTH);
}
