import { ageText, type Column, type CommandEntry, command } from "@pi-controller/cli-kit";
import {
  type GpioView,
  type Observed,
  shownHolder,
  unknownOverlayText,
} from "@pi-controller/hardware/schemas";
import {
  clearStop,
  clearStopOfAll,
  getReservation,
  listReservations,
  listStops,
  reservePin,
  type StopList,
  scanI2c,
  showPins,
  stopAllPins,
  stopPins,
  transferPin,
  unprotectedDeviceText,
  writePin,
} from "../contract/index.ts";

const reservationColumns: readonly Column<GpioView>[] = [
  { title: "Node", of: ({ nodeName }) => nodeName },
  { title: "Pin", of: ({ resource }) => resource },
  { title: "Mode", of: ({ mode }) => mode.kind },
  {
    title: "Value",
    of: ({ observed, state }) => (state === "waiting" ? "waiting" : valueCell(observed.value)),
  },
  { title: "Held by", of: (view) => shownHolder(view).who },
  { title: "Name", of: (view) => shownHolder(view).name },
  { title: "Ends in", of: leaseText },
  { title: "Id", isWide: true, of: ({ id }) => id },
  { title: "Token", isWide: true, of: ({ token }) => token },
];

export const tables: readonly CommandEntry[] = [
  command(listReservations, {
    rows: ({ items }) => items,
    columns: reservationColumns,
    boards: ({ items }) => items.map(({ node }) => node),
  }),
  command([reservePin, writePin, transferPin], {
    rows: (reservation) => [reservation],
    columns: reservationColumns,
    boards: ({ node }) => [node],
  }),
  command(getReservation, { boards: ({ node }) => [node] }),
  command(scanI2c, {
    rows: ({ addresses, bus }) =>
      addresses.map((address) => `i2c-${bus}:0x${address.toString(16).padStart(2, "0")}`),
    columns: [{ title: "Device", of: (device) => device }],
    boards: ({ node }) => [node],
    note: ({ addresses }) => (addresses.length === 0 ? "No device answered" : null),
  }),
  command([listStops, stopPins, stopAllPins, clearStop, clearStopOfAll], {
    headline: ({ summary }) => summary,
    rows: ({ mesh, nodes }) => [
      ...mesh.map((stop) => ({ ...stop, where: "(all)" })),
      ...nodes.flatMap(({ nodeName, stops }) => stops.map((stop) => ({ ...stop, where: nodeName }))),
    ],
    columns: [
      { title: "Node", of: ({ where }) => where },
      { title: "Cause", of: ({ cause }) => cause },
      { title: "By", of: ({ by }) => by },
      { title: "Age", of: ({ since }) => ageText(since) },
      { title: "Reason", of: ({ reason }) => reason },
      { title: "Id", isWide: true, of: ({ id }) => id },
    ],
    note: stopsNote,
  }),
  command(showPins, {
    name: "pins header",
    rows: ({ header }) => header,
    columns: [
      { title: "Place", of: ({ position }) => position },
      { title: "Pin", of: ({ gpio, kind }) => (gpio === null ? kind : `GPIO${gpio}`) },
      { title: "Functions", of: ({ functions }) => functions.map(({ name }) => name).join(" ") },
      { title: "Level", isOptional: true, of: ({ level }) => level },
      { title: "At power-up", isWide: true, of: ({ powerUpPull }) => powerUpPull },
      {
        title: "In use",
        of: ({ bus, reservation, reservedFor }) => bus ?? reservedFor ?? (reservation && "reserved"),
      },
    ],
    note: ({ unknownOverlays = [] }) => unknownOverlays.map(unknownOverlayText).join(" ") || null,
    boards: ({ node }) => [node],
  }),
];

/** Only the owner knows the exact time that is left; other nodes know when the lease ends at the earliest. */
function leaseText({ expiresAt, remainingMs, ttlMs }: GpioView): string {
  if (ttlMs === null) return "never";
  const leftMs = remainingMs ?? Math.min(ttlMs, Date.parse(expiresAt ?? "") - Date.now());
  return leftMs >= 0 ? `${Math.ceil(leftMs / 1_000)}s` : "unknown";
}

/** Tells a pin that a stop has switched off from one that its holder has. */
export function valueCell(observed: Observed | null): string | null {
  const hasValue = observed?.fault === null && (observed.level ?? observed.dutyCycle) !== null;
  return hasValue && observed.stopped ? `${valueText(observed)} (by a stop)` : valueText(observed);
}

export function valueText(observed: Observed | null): string | null {
  if (observed === null) return "unknown";
  const { dutyCycle, fault, frequencyHz, level, stopped } = observed;
  if (fault !== null) return `fault: ${fault}`;
  // The flag outlasts the emergency stop, until the pin is next written.
  if (dutyCycle === null) return level ?? (stopped ? "safe state" : null);
  return `${Math.round(dutyCycle * 1_000) / 10}%${frequencyHz === null ? "" : `,${frequencyHz}Hz`}`;
}

function stopsNote({ summary, unconfirmed, unprotected }: StopList): string | null {
  const notes = [
    // A summary names these nodes itself.
    summary === undefined &&
      unconfirmed.length > 0 &&
      `These nodes have not confirmed the stop, so their outputs may still be on: ${unconfirmed.join(", ")}`,
    unprotected.length > 0 &&
      `These devices have no safe transaction, so their outputs may still be on: ${unprotected.map(unprotectedDeviceText).join(", ")}`,
  ];
  return notes.filter(Boolean).join(". ") || null;
}
