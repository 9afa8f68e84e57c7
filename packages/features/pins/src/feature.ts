import type { Feature, FeatureContext, MeshContext } from "@pi-controller/feature";
import { Emitter } from "@pi-controller/runtime";
import { userByName, wasLoginStolen, wasUserStolen } from "@pi-controller/trust";
import { createPins, type MemberPins, type PinsComponents } from "./create-pins.ts";
import type { PinEventOptions, PinEventSubscription } from "./events/pin-event-subscription.ts";
import type { manifest } from "./manifest.ts";
import { type LocalPins, localPins, type RemotePins, remotePins } from "./pin-access.ts";

export type PinsPorts = Pick<
  PinsComponents,
  "board" | "machine" | "nameOfDevice" | "network" | "overlays" | "seal"
>;

/** Creates a subscription to `gpio.state.changed`, without starting it. */
export type PinEvents = (
  options: PinEventOptions,
) => Promise<Pick<PinEventSubscription, "close" | "start" | "take">>;

export interface PinsFeature extends MemberPins, Pick<Feature, "healthChecks"> {
  readonly local: LocalPins & Pick<MemberPins, "waitReason">;
  readonly remote: RemotePins;
  readonly pinEvents: PinEvents;
}

/** This node's pins, and access to those of all other nodes. */
export function pinsFeature(
  context: MeshContext<typeof manifest> & Pick<FeatureContext, "confirm" | "ownEdits" | "signatures">,
  ports: PinsPorts,
): PinsFeature {
  const { bootEpoch, calls, events, membership, network, trust } = context;
  const stopEvents = new Emitter<void>((error) => context.logger.error({ error }, "A stop listener failed"));
  const pins = createPins(
    {
      ...context,
      ...ports,
      resourceContext: context,
      procedures: calls,
      nodes: membership,
      events: {
        emit: (type, data, correlationId) => events.emit(type, { node: network.self, data, correlationId }),
      },
      onStopsChanged: () => stopEvents.emit(),
      isMember: (id) => trust.view.members.has(id),
      knowsUser(userName) {
        const user = userByName(trust.view, userName);
        return user === undefined || user.disabled ? undefined : { userId: user.id };
      },
      thefts: {
        covers({ credentialId, grantedAt, holder: { userId }, requestedAt }) {
          if (userId === null) return false;
          const atMs = Date.parse(grantedAt ?? requestedAt);
          return (
            wasUserStolen(trust.view, userId, atMs) ||
            (credentialId !== undefined && wasLoginStolen(trust.view, { userId, credentialId, atMs }))
          );
        },
        observe: (listener) => trust.observe(listener),
      },
      now: (id) => (id === undefined ? trust.now() : trust.clock.nowAt(id)),
    },
    { bootEpoch },
  );
  return {
    ...pins,
    healthChecks() {
      const detail = pins.waitReason();
      return detail === undefined ? [] : [{ name: "outputs", ok: false, detail }];
    },
    local: { ...localPins(context, pins.own, stopEvents), waitReason: pins.waitReason },
    remote: remotePins(context),
    async pinEvents(options) {
      const { PinEventSubscription } = await import("./events/pin-event-subscription.ts");
      return new PinEventSubscription(context, options);
    },
  };
}
