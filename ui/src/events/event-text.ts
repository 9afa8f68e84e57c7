import { manifests } from "@pi-controller/catalog/manifests";
import {
  describeKnownEvent,
  type EventText,
  eventText,
  eventTypesOf,
  type MeshEvent,
} from "@pi-controller/schema";
import { compareText } from "../format/names.ts";
import { formatCelsius } from "../format/quantity.ts";
import { formatClockError, formatDuration, formatMoment } from "../format/time.ts";

const eventTypes = eventTypesOf(Object.values(manifests));

/** An Ed25519 peer id in base58. Peers put these into the reasons that they give. */
const PEER_ID = /12D3KooW[1-9A-HJ-NP-Za-km-z]{44}/g;

/**
 * Describes an event with the sentence from its manifest. An event with an unknown type or unexpected data comes from
 * a newer peer, and is shown with its raw data.
 *
 * @param nameOf returns a node's name for its id
 */
export function describeEvent(event: MeshEvent, nameOf: (id: string) => string): EventText {
  const { severity, text } = describeKnown(event, nameOf) ?? eventText.info(rawData(event.data));
  return { severity, text: text.replace(PEER_ID, nameOf) };
}

/** The name of the node that the event is about: from the roster, or from the event if the node was removed. */
export function subjectOf(event: MeshEvent, names: ReadonlyMap<string, string>): string | null {
  // In other events, `name` is that of a job, a lock or the like.
  const name = /^(cluster|kubernetes|security)\.node\./.test(event.type) ? event.data["name"] : undefined;
  return names.get(event.node) ?? (typeof name === "string" ? name : null);
}

/** For the first words of event types that are not what the page calls them. */
const TOPIC_TITLES: Readonly<Record<string, string>> = {
  backup: "Backups",
  cluster: "Nodes",
  deployments: "Apps in clusters",
  gpio: "Pins",
  kubernetes: "Clusters",
  operation: "Operations",
  upgrades: "Updates",
};

/** The choices of the type filter: a wildcard and a title for each topic, in alphabetical order. */
export function eventTypeChoices(): readonly (readonly [string, string])[] {
  const topics = new Set([...eventTypes.keys()].map((type) => type.replace(/\..*/, "")));
  return [...topics]
    .map(
      (topic) =>
        [`${topic}.*`, TOPIC_TITLES[topic] ?? topic.replace(/^./, (first) => first.toUpperCase())] as const,
    )
    .sort(([, one], [, other]) => compareText(one, other));
}

function describeKnown(event: MeshEvent, nodeName: (id: string) => string): EventText | undefined {
  return describeKnownEvent(eventTypes, event, {
    nodeName,
    celsius: formatCelsius,
    duration: formatDuration,
    moment: formatMoment,
    clockError: formatClockError,
  });
}

function rawData(data: MeshEvent["data"]): string {
  return Object.entries(data)
    .map(([key, value]) => `${key}: ${typeof value === "string" ? value : JSON.stringify(value)}`)
    .join(", ");
}
