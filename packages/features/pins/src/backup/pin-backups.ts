import type { Documents } from "@pi-controller/document";
import { type BackupPart, joinParts } from "@pi-controller/feature/backup";
import type { Handover } from "@pi-controller/feature/recovery";
import type { EmergencyStop, Holder } from "@pi-controller/hardware/schemas";
import type { CallContext } from "@pi-controller/procedures";
import { MeshError, type NodeId } from "@pi-controller/schema";
import * as z from "zod";
import { stopsIn } from "../collections.ts";
import { pinPolicy, pinQuotas } from "../contract/safety.ts";
import type { PinLimits } from "../limits/pin-limits.ts";
import type { PinOwnerComponents } from "../owner/components.ts";
import type { AgreedSettings } from "../settings/agreed-settings.ts";
import type { GpioUseCases } from "../use-cases.ts";
import {
  lastingReservations,
  type SavedReservation,
  type SavedStops,
  savedReservationSchema,
  savedStopsSchema,
} from "./saved-pins.ts";

const RESERVE_TIMEOUT_MS = 10_000;

export interface PinBackupsComponents extends Pick<PinOwnerComponents, "knowsUser"> {
  readonly useCases: Pick<GpioUseCases, "reserve" | "stop" | "stops">;
  readonly settings: Pick<AgreedSettings, "stops">;
  readonly pinLimits: PinLimits;
  readonly documents: Pick<Documents, "node">;
  readonly nodes: { all(): readonly NodeId[]; nameOf(node: NodeId): string };
  readonly network: { readonly self: NodeId };
}

type SavedStop = Pick<EmergencyStop, "by" | "reason">;

/** Backup and restore of pins. */
export interface PinBackups {
  readonly backupParts: readonly BackupPart[];
  readonly handovers: () => Promise<readonly Handover[]>;
  /** Publishes the settings that `preparePinRestore` signed. One that a user has set since then is kept. */
  restoreSettings(signed: readonly unknown[]): Promise<void>;
  /** An emergency stop that holds this node's outputs now, whether its own or the whole mesh's. */
  readonly activeStop: () => SavedStop | undefined;
  /** Stops this node's outputs in the name of whoever set the saved stop. */
  restoreStop(saved: SavedStop): Promise<void>;
}

export function pinBackups(components: PinBackupsComponents): PinBackups {
  const { network, pinLimits, useCases } = components;
  return {
    backupParts: [reservationsPart(components), stopsPart(components)],
    handovers: async () => [(await import("./reservations-handover.ts")).reservationsHandover(components)],
    async restoreSettings(signed) {
      for (const { log } of [pinLimits.quotaStore, pinLimits.policyStore])
        for (const record of signed) await log.publish(record);
    },
    activeStop() {
      const { mesh, nodes } = useCases.stops(onBehalfOf({ userName: "backup", userId: null }, "backup"));
      const stop = mesh[0] ?? nodes.find(({ node }) => node === network.self)?.stops[0];
      return stop && { by: stop.by, reason: stop.reason };
    },
    async restoreStop({ by, reason }) {
      await useCases.stop(
        network.self,
        { reason },
        onBehalfOf({ userName: by, userId: null }, "restored-stop"),
      );
    },
  };
}

/** @param parts those of the stores in `PinLimits` */
export function settingsPart(parts: readonly BackupPart[]): BackupPart {
  const partOf = ({ kind }: { readonly kind: string }) =>
    parts.find(({ name }) => name === kind) as BackupPart;
  return joinParts(
    { name: "settings", description: "Pin quotas and safety policy" },
    { quotas: partOf(pinQuotas), policy: partOf(pinPolicy) },
  );
}

function reservationsPart({
  documents,
  network,
  nodes,
  useCases,
}: PinBackupsComponents): BackupPart<SavedReservation[]> {
  const reserveAgain = async ({ holder, ...terms }: SavedReservation): Promise<void> => {
    const node = network.self;
    const isBack = lastingReservations(documents.node(node), node).some(
      (each) =>
        each.resource === terms.resource &&
        each.name === terms.name &&
        each.holder.userName === holder.userName,
    );
    if (isBack) return;
    const call = onBehalfOf(holder, `restored-${terms.node}/${terms.resource}`);
    await useCases.reserve({ ...terms, node, waitMs: 0, preempt: false }, call);
  };
  return {
    name: "reservations",
    description: "Reservations of pins and devices",
    schema: z.array(savedReservationSchema),
    save: () => nodes.all().flatMap((node) => lastingReservations(documents.node(node), node)),
    takeOver: (saved) =>
      saved.map((each) => ({
        key: each.resource,
        title: each.name ?? each.resource,
        run: () => reserveAgain(each),
      })),
  };
}

/** A stop for under-voltage or heat is left out: it concerns one machine, which sets it again if the cause remains. */
function stopsPart({ documents, nodes, settings }: PinBackupsComponents): BackupPart<SavedStops> {
  const savedIn = (stops: readonly EmergencyStop[], node: SavedStops[number]["node"]): SavedStops => {
    const stop = stops.find(({ cause }) => cause === "user");
    return stop === undefined ? [] : [{ node, reason: stop.reason }];
  };
  return {
    name: "emergency-stops",
    description: "Active emergency stops",
    stepTitle: "Restore the emergency stop of",
    schema: savedStopsSchema,
    save() {
      const ofNodes = nodes
        .all()
        .flatMap((id) => savedIn(stopsIn(documents.node(id)), { id, name: nodes.nameOf(id) }));
      const saved = [...savedIn(settings.stops(), null), ...ofNodes];
      return saved.length === 0 ? undefined : saved;
    },
    ofNode: ({ id, name }, earlier = []) =>
      nodes.all().includes(id) ? savedIn(stopsIn(documents.node(id)), { id, name }) : earlier,
    compare: async (saved, request) => (await import("./saved-stops.ts")).compareStops(saved, request),
  };
}

/** A context for a user who has not logged in. It carries no evidence, so it works only on this node. */
function onBehalfOf({ userId, userName }: Holder, correlationId: string): CallContext {
  const refuse = () => Promise.reject(new MeshError("PERMISSION_DENIED", "Not logged in"));
  return {
    requester: { userName, userId, refusal: () => undefined },
    correlationId: correlationId.slice(0, 64),
    idempotencyKey: correlationId,
    timeoutMs: RESERVE_TIMEOUT_MS,
    evidence: refuse,
    signIntent: refuse,
  };
}
