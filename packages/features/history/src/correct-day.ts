import { totalChannelOf } from "@pi-controller/device-model/totals";
import type { CallContext } from "@pi-controller/procedures";
import { instantOf, timeZoneOrUtc, utcOffsetMs } from "@pi-controller/runtime";
import { DAY_MS, fieldError, MeshError } from "@pi-controller/schema";
import type * as z from "zod";
import { correctDay } from "./contract/index.ts";
import { type HandlerComponents, nameIn, nodeOf } from "./handlers.ts";
import { DAYS_KEPT } from "./period.ts";

interface Components extends HandlerComponents {
  readonly correctMeter: ((name: string, day: number, total: number) => Promise<void>) | undefined;
}

/** Implements `history.correct`. It sets a sum, so it can be repeated after a failure. */
export async function correct(
  components: Components,
  input: z.infer<typeof correctDay.input>,
  call: CallContext,
): Promise<z.infer<typeof correctDay.output>> {
  const { calls, correctMeter, devices, history, timeZone } = components;
  const { channel, name, total } = input;
  if (input.node === undefined)
    return calls.call(
      correctDay,
      { ...input, node: nodeOf(components, name) },
      { ...call, idempotencyKey: undefined },
    );
  const nowMs = history.knownTime();
  if (nowMs === undefined)
    throw new MeshError("FAILED_PRECONDITION", "The node's clock is not set yet", {
      manual: "concepts/clocks",
    });
  const columns = (await history.columns()).filter(({ series }) => series === name);
  if (columns.length === 0)
    throw new MeshError("NOT_FOUND", `That node has no history of a device called ${nameIn(devices, name)}`);
  const column = columns.find((each) => each.type === "total" && each.name === (channel ?? each.name));
  if (column === undefined)
    throw channel === undefined
      ? invalid("name", "must be a device with a total")
      : invalid("channel", `must be a total of ${nameIn(devices, name)}`);
  const zone = timeZoneOrUtc(timeZone());
  const day = dayOf(input.day, Math.floor((nowMs + utcOffsetMs(nowMs, zone)) / DAY_MS));
  const period = { fromMs: instantOf(day * DAY_MS, zone), toMs: instantOf((day + 1) * DAY_MS, zone), nowMs };
  call.beginChange?.();
  const before = await history.setTotal(column, period, total);
  const device = devices.get(name);
  if (device !== undefined && totalChannelOf(device)?.name === column.name)
    await correctMeter?.(name, day, total);
  return { day: dateOf(day), before: Number(before.toFixed(column.decimals)), total, unit: column.unit };
}

/** Both days are counted from 1970. */
function dayOf(text: string, today: number): number {
  if (text === "today") return today;
  if (text === "yesterday") return today - 1;
  const day = Date.parse(text) / DAY_MS;
  if (day <= today && day > today - DAYS_KEPT && dateOf(day) === text) return day;
  throw invalid("day", `must be a date from ${dateOf(today - DAYS_KEPT + 1)} to ${dateOf(today)}`);
}

function dateOf(day: number): string {
  return new Date(day * DAY_MS).toISOString().slice(0, 10);
}

function invalid(field: string, message: string): MeshError {
  return fieldError(`Invalid correction: ${field}`, field, message);
}
