import { defineManifest, eventText, meshEvent, readableByAll } from "@pi-controller/schema";
import * as z from "zod";

const { good, info, warning } = eventText;

/** `state` is the operation's state at the time of the event. `by` is the user who started or cancelled it. */
const operationData = {
  operation: z.string(),
  title: z.string(),
  state: z.string(),
  by: z.string(),
  cluster: z.string().optional(),
};

export const manifest = defineManifest({
  name: "operations",
  resources: { operations: readableByAll },
  events: {
    "operation.started": meshEvent(operationData, ({ title, by }) => info(`${title}: started by ${by}`)),
    "operation.cancelled": meshEvent(operationData, ({ title, by }) =>
      warning(`${title}: cancelled by ${by}`),
    ),
    "operation.taken-over": meshEvent({ ...operationData, from: z.string() }, ({ title, from }) =>
      warning(`took over from ${from} as the coordinator of “${title}”`),
    ),
    "operation.ended": meshEvent(operationData, ({ title, state }) =>
      (state === "done" ? good : warning)(`${title}: ${state}`),
    ),
    "operation.schedule.failed": meshEvent(
      { ...operationData, problem: z.string().optional() },
      ({ title, problem }) =>
        warning(`${title}, started on schedule, has stopped: ${problem ?? "unknown reason"}`),
    ),
  },
});
