import {
  defineManifest,
  eventText,
  localEvent,
  membershipStateLabels,
  meshEvent,
} from "@pi-controller/schema";
import * as z from "zod";

const { good, info, warning, bad } = eventText;
/** An event's previous state is any text, so that it can hold the states of newer peers. */
const stateLabels = new Map<string, string>(Object.entries(membershipStateLabels));

export const manifest = defineManifest({
  name: "roster",
  events: {
    "cluster.node.added": meshEvent({ name: z.string(), kind: z.string() }, ({ name, kind }) =>
      info(kind === "manual" ? `was registered manually as ${name}` : `joined the mesh as ${name}`),
    ),
    "cluster.node.updated": meshEvent({ name: z.string(), changed: z.array(z.string()) }, ({ changed }) =>
      info(`changed its ${changed.join(", ")}`),
    ),
    "cluster.node.removed": meshEvent({ name: z.string() }, () => info("was removed from the mesh")),
    "cluster.node.started": meshEvent(
      { name: z.string(), version: z.string(), bootEpoch: z.int() },
      ({ version }) => good(`started, version ${version}`),
    ),
    "cluster.node.stopping": meshEvent({ reason: z.string() }, ({ reason }) =>
      info(`is stopping: ${reason}`),
    ),
    "cluster.node.alive": localEvent(
      { previous: z.string(), bootEpoch: z.int(), incarnation: z.int() },
      ({ previous }) => good(`is alive (was ${stateLabels.get(previous) ?? previous})`),
    ),
    "cluster.node.suspected": localEvent({ previous: z.string(), reason: z.string() }, ({ reason }) =>
      warning(`is not responding: ${reason}`),
    ),
    "cluster.node.failed": localEvent({ previous: z.string(), reason: z.string() }, ({ reason }) =>
      bad(`is down: ${reason}`),
    ),
    "cluster.node.left": localEvent({ previous: z.string() }, () => info("was shut down")),
    "mesh.time-zone.changed": meshEvent({ timeZone: z.string(), by: z.string() }, ({ by, timeZone }) =>
      info(`set the mesh's time zone to ${timeZone} for ${by}`),
    ),
    "mesh.location.changed": meshEvent({ by: z.string() }, ({ by }) =>
      info(`changed the mesh's location for ${by}`),
    ),
    "mesh.partition.suspected": localEvent(
      { reachable: z.int(), unreachable: z.array(z.string()) },
      ({ reachable, unreachable }, format) => {
        const names = unreachable.map((id) => format.nodeName(id)).join(", ");
        return bad(`has lost contact with ${names}; ${reachable} nodes are reachable`);
      },
    ),
    "mesh.partition.healed": localEvent({ durationMs: z.number() }, ({ durationMs }, format) =>
      good(`can reach the whole mesh again, after ${format.duration(durationMs)}`),
    ),
  },
});
