import { adminOnly, defineManifest, eventText, meshEvent, readableByAll } from "@pi-controller/schema";
import * as z from "zod";

/** `service` is `NAMESPACE/NAME` in the cluster `from`, and `clusters` has both `from` and `to`. */
const offer = { service: z.string(), from: z.string(), to: z.string(), clusters: z.array(z.string()) };

export const manifest = defineManifest({
  name: "workloads",
  resources: {
    workloads: readableByAll,
    // A right of its own, because logs can hold secrets.
    "pod-logs": adminOnly,
    quotas: readableByAll,
    "service-offers": readableByAll,
  },
  events: {
    "workloads.offer.set": meshEvent({ ...offer, by: z.string() }, ({ by, from, service, to }) =>
      eventText.info(`offered ${service} of cluster ${from} in cluster ${to} for ${by}`),
    ),
    "workloads.offer.deleted": meshEvent({ ...offer, by: z.string() }, ({ by, from, service, to }) =>
      eventText.info(`withdrew ${service} of cluster ${from} from cluster ${to} for ${by}`),
    ),
    "workloads.offer.working": meshEvent(offer, ({ from, service, to }) =>
      eventText.good(`reports that cluster ${to} can call ${service} of cluster ${from}`),
    ),
    "workloads.offer.failing": meshEvent(
      { ...offer, message: z.string() },
      ({ from, message, service, to }) =>
        eventText.bad(`reports that cluster ${to} cannot call ${service} of cluster ${from}: ${message}`),
    ),
  },
});
