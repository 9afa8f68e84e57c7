import type { Network } from "@pi-controller/mesh";
import { type MeshNodes, type Procedures, pollFeed } from "@pi-controller/procedures";
import type { Clock, Logger } from "@pi-controller/runtime";
import type { GpioEvents } from "../owner/components.ts";
import type { ChangeFeed } from "../owner/reporting/change-ring.ts";
import type { AgreedSettings } from "../settings/agreed-settings.ts";
import type { GpioUseCases } from "../use-cases.ts";
import { wantedChanges } from "./call-context.ts";
import { DesiredValues } from "./desired-values.ts";
import { HeardPins } from "./heard-pins.ts";
import { LimitSettings } from "./limit-settings.ts";
import { NodeDescriptions } from "./node-descriptions.ts";
import { NodeRouter } from "./node-router.ts";
import { pinOwner } from "./owner-procedures.ts";
import { writeBatch, writePin } from "./pin-writes.ts";
import type { GpioDocuments, TrustedNow } from "./ports.ts";
import { ReservationViews } from "./reservation-views.ts";
import { StopRequests } from "./stop-requests.ts";

export interface GpioUseCaseComponents {
  /** By which owners are asked, wherever they are: see `ownerProcedures`. */
  readonly procedures: Pick<Procedures, "call">;
  /** Of this node's pins. */
  readonly feed: ChangeFeed;
  readonly network: Pick<Network, "self">;
  readonly documents: GpioDocuments;
  /** What all nodes go by. */
  readonly settings: AgreedSettings;
  readonly nodes: MeshNodes;
  readonly events: GpioEvents;
  readonly now: TrustedNow;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** The pins of all nodes as one: what is done with a pin, its owner is asked for. */
export function gpioUseCases(components: GpioUseCaseComponents): GpioUseCases {
  const { clock, feed, nodes, procedures } = components;
  const { self } = components.network;
  const router = new NodeRouter(components, { self });
  const desired = new DesiredValues(components);
  const views = new ReservationViews({ ...components, router, desired, heard: new HeardPins({ clock }) });
  const stops = new StopRequests({ ...components, self });
  const settings = new LimitSettings({ ...components, views });
  const descriptions = new NodeDescriptions({ ...components, views });
  return {
    list: (query, context) => views.list(query, context),
    get: (id, context) => views.get(id, context),
    async reserve({ node, ...request }, context) {
      return views.ofOwner(node, await procedures.call(pinOwner.reserve, { node, request }, context));
    },
    write: (id, write, context) =>
      writePin({ clock, desired, nodes, procedures, router, views }, id, write, context),
    batch: (batch, context) => writeBatch({ procedures, router }, batch, context),
    async renew(id, renewal, context) {
      return procedures.call(pinOwner.renew, { node: router.ownerOf(id), id, renewal }, context);
    },
    async transfer(id, transfer, context) {
      const node = router.ownerOf(id);
      return views.ofOwner(node, await procedures.call(pinOwner.transfer, { node, id, transfer }, context));
    },
    async release(id, { token = null, force }, context) {
      const release = { node: router.ownerOf(id), id, token, force: force === "true" };
      await procedures.call(pinOwner.release, release, context);
    },
    async i2c(id, transaction, context) {
      return procedures.call(pinOwner.i2c, { node: router.ownerOf(id), id, transaction }, context);
    },
    async spi(id, transaction, context) {
      return procedures.call(pinOwner.spi, { node: router.ownerOf(id), id, transaction }, context);
    },
    async scan(node, bus, context) {
      const addresses = await procedures.call(pinOwner.scan, { node, bus }, context);
      return { node, bus, addresses: [...addresses], asOf: new Date(clock.now()).toISOString() };
    },
    node: (node, context) => descriptions.of(node, context),
    stops: (context) => stops.list(context),
    stop: (node, request, context) => stops.stop(node, request, context),
    clear: (node, context) => stops.clear(node, context),
    quotas: (context) => settings.quotas(context),
    setQuota: (quota, context) => settings.setQuota(quota, context),
    removeQuota: (namespace, context) => settings.removeQuota(namespace, context),
    policy: (context) => settings.policy(context),
    setPolicy: (policy, context) => settings.setPolicy(policy, context),
    watch: (query, { requester, signal }) =>
      pollFeed(feed, query, wantedChanges(query, requester), { clock, signal }),
  };
}
