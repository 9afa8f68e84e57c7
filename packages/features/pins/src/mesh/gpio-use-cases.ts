import { isOffValue, mayBeOff, type ReservationId } from "@pi-controller/hardware/schemas";
import { pollFeed } from "@pi-controller/procedures";
import { isIdOf } from "../reservation-id.ts";
import type { GpioUseCases } from "../use-cases.ts";
import { wantedChanges } from "./call-context.ts";
import { DesiredValues } from "./desired-values.ts";
import { nodeDescriptions } from "./node-descriptions.ts";
import { ownerOf } from "./owner-of.ts";
import { pinOwner } from "./owner-procedures.ts";
import { PinStateCache } from "./pin-state-cache.ts";
import { writeBatch, writePin } from "./pin-writes.ts";
import type { GpioUseCaseComponents } from "./ports.ts";
import { ReservationNames } from "./reservation-names.ts";
import { ReservationViews } from "./reservation-views.ts";
import { stopRequests } from "./stop-requests.ts";

/** Presents the pins of all nodes as one set, routing each request to the pin's owner. */
export function gpioUseCases(
  components: GpioUseCaseComponents,
): GpioUseCases & Pick<ReservationNames, "find"> {
  const { clock, feed, procedures } = components;
  const nodeOf = (id: ReservationId) => ownerOf(components, id);
  const desired = new DesiredValues(components);
  const views = new ReservationViews({ ...components, desired, stateCache: new PinStateCache({ clock }) });
  const turnsOff: GpioUseCases["turnsOff"] = ({ id, value }) => {
    const node = components.nodes.all().find((each) => isIdOf(each, id));
    const record = node === undefined ? undefined : views.recordOf(node, id);
    // The record of a new reservation may not have arrived yet.
    return record === undefined ? mayBeOff(value) : isOffValue(record, value);
  };
  const writing = { ...components, desired, nodeOf, turnsOff, views };
  const names = new ReservationNames(components);
  return {
    find: (name) => names.find(name),
    list: (query, context) => views.list(query, context),
    get: async (id, context) => views.get(nodeOf(id), id, context),
    async reserve({ node, ...request }, context) {
      const owned = await procedures.call(pinOwner.reserve, { node, request }, context);
      if (node !== components.network.self) names.noteGrant(owned.record);
      return views.ofOwner(node, owned);
    },
    write: (id, write, context) => writePin(writing, id, write, context),
    turnsOff,
    batch: (batch, context) => writeBatch(writing, batch, context),
    async renew(id, renewal, context) {
      return procedures.call(pinOwner.renew, { node: nodeOf(id), id, renewal }, context);
    },
    async setMode(id, change, context) {
      const node = nodeOf(id);
      return views.ofOwner(node, await procedures.call(pinOwner.setMode, { node, id, change }, context));
    },
    async transfer(id, transfer, context) {
      const node = nodeOf(id);
      return views.ofOwner(node, await procedures.call(pinOwner.transfer, { node, id, transfer }, context));
    },
    async release(id, { token = null, force }, context) {
      const release = { node: nodeOf(id), id, token, force: force === "true" };
      await procedures.call(pinOwner.release, release, context);
      if (release.node !== components.network.self) names.noteRelease(id);
    },
    async i2c(id, transaction, context) {
      return procedures.call(pinOwner.i2c, { node: nodeOf(id), id, transaction }, context);
    },
    async spi(id, transaction, context) {
      return procedures.call(pinOwner.spi, { node: nodeOf(id), id, transaction }, context);
    },
    async scan(node, bus, context) {
      const addresses = await procedures.call(pinOwner.scan, { node, bus }, context);
      return { node, bus, addresses: [...addresses], asOf: new Date(clock.now()).toISOString() };
    },
    ...nodeDescriptions(components),
    ...stopRequests(components),
    watch: (query, { requester, signal }) =>
      pollFeed(feed, query, wantedChanges(query, requester), { clock, signal }),
  };
}
