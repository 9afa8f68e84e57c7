import type { Problem } from "@pi-controller/feature/problems";
import type { MeshEvent } from "@pi-controller/schema";
import { shownInfoOf } from "../device-info.ts";
import type { DevicesContext } from "../ports.ts";
import { devicesCollection } from "../records.ts";
import { about } from "./subject.ts";

/** The incident for an output that the guard has switched off. Pins emit that event only for the outputs of devices. */
export function guardTrip(
  { documents, membership, names }: Pick<DevicesContext, "documents" | "membership" | "names">,
  { data, node, type }: Pick<MeshEvent, "data" | "node" | "type">,
): Problem | undefined {
  if (type !== "gpio.guard.tripped") return undefined;
  // From the document, because the guard reports before the devices have been loaded.
  const published = documents.own.collection(devicesCollection).all();
  const neighbours = published.map((record) => shownInfoOf(record, node, names));
  const name = String(data["name"] ?? data["resource"]);
  const info = neighbours.find((each) => each.name === name) ?? { name, displayName: name };
  const nodeName = membership.nameOf(node);
  return {
    ...about({ info, neighbours, nodeName }, "was switched off as a precaution"),
    key: `guard trip ${name}`,
    severity: "critical",
    title: `The output guard switched ${info.displayName} off on ${nodeName}`,
    text: `It went off early, because ${String(data["cause"])}.`,
    remedy:
      "Check that the device is as it should be, and look for the cause in the node's log. Then dismiss this.",
    manual: "reference/output-guard",
  };
}
