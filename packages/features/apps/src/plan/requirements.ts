import { MeshError } from "@pi-controller/schema";
import type { NodePlan } from "../contract/index.ts";

/** Sockets, devices and the like, which every node has for itself. */
const SYSTEM_PATH = /^\/(?:dev|proc|sys|run|var\/run|tmp|lib\/modules|etc\/(?:localtime|timezone))(?:\/|$)/;

/** @throws MeshError FAILED_PRECONDITION with all of the plans' refusals */
export function requireAccepted(plans: readonly NodePlan[], nameOf: (node: string) => string): void {
  const isEverywhere = (text: string): boolean =>
    plans.every((plan) => plan.refusals.some(({ message }) => message === text));
  const lines = plans.flatMap(({ node, refusals: own }) =>
    own.map(({ message }) => (isEverywhere(message) ? message : `${nameOf(node)}: ${message}`)),
  );
  const refusals = [...new Set(lines)];
  if (refusals.length > 0)
    throw new MeshError("FAILED_PRECONDITION", refusals.join("\n"), { manual: "reference/compose#the-plan" });
}

/** @throws MeshError FAILED_PRECONDITION if the app writes to places that neither a move nor a backup copies */
export function requireNoHostData({ services }: NodePlan): void {
  const sources = services
    .filter(({ change }) => change !== "remove")
    .flatMap(({ volumes }) => volumes)
    .filter(({ isReadOnly, kind }) => !isReadOnly && (kind === "host" || kind === "external"))
    .map(({ source }) => source)
    .filter((source) => !SYSTEM_PATH.test(source));
  if (sources.length === 0) return;
  throw new MeshError(
    "FAILED_PRECONDITION",
    `The app also has data in ${[...new Set(sources)].join(", ")}, which is not copied. Copy that yourself, and add --without-host-data`,
  );
}
