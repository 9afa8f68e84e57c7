import {
  ANY_ID_PATTERN,
  allPages,
  type Caller,
  command,
  dataText,
  type FeatureCli,
  NODE_ID_PATTERN,
  plainText,
} from "@pi-controller/cli-kit";
import { type EventGap, formerNodeNames, type NodeView } from "@pi-controller/schema";
import type * as z from "zod";
import {
  type ClockView,
  clearLocation,
  confirmClock,
  getClock,
  getLocation,
  getNodeMetrics,
  getNodeWear,
  getTimeZone,
  listEvents,
  listNodes,
  otherZonesText,
  registerNode,
  removeNode,
  setClockPolicy,
  setLocation,
  setTimeZone,
  timePolicyTexts,
  timeSourceTexts,
  updateNode,
} from "../contract/index.ts";
import { nodeColumns } from "./columns.ts";
import { locationReport } from "./location.ts";
import { replaceCommand, replacementCommands } from "./replace.ts";
import { topCommand } from "./top.ts";

export const cli: FeatureCli = {
  nouns: {
    clock: "mesh clock",
    "clock-policy": "mesh clock",
    location: "mesh location",
    replacements: "nodes replacements",
    "time-zone": "mesh time-zone",
  },
  catalogs: {
    node: {
      sample: "kitchen",
      idPattern: NODE_ID_PATTERN,
      list: async (client, { search }) =>
        (await allNodes(client, search)).map(({ board, displayName, id, name }) => ({
          id,
          name,
          alias: displayName,
          isSimulated: board?.simulated === true,
        })),
    },
    machine: {
      sample: "raspberrypi",
      idPattern: ANY_ID_PATTERN,
      list: async (client) =>
        (await allNodes(client))
          .flatMap(({ machines = [] }) => machines)
          .map(({ hostName, run }) => ({ id: run, name: hostName })),
    },
  },
  customCommands: {
    "nodes replace": replaceCommand,
    "nodes top": topCommand,
  },
  commands: [
    command(listNodes, {
      example: "-l room=garden",
      rows: ({ items }) => items,
      columns: nodeColumns,
      note: copiedCardsNote,
    }),
    ...replacementCommands,
    command(registerNode, { name: "nodes create", example: "192.168.1.30 --name printer" }),
    command(updateNode, { example: "kitchen --labels room=kitchen" }),
    command(removeNode, { name: "nodes delete" }),
    command(getNodeMetrics, { example: "kitchen --since 5m", boards: ({ node }) => [node] }),
    command(getNodeWear, { boards: ({ node }) => [node] }),
    command(getTimeZone, { text: async ({ timeZone }) => `${plainText(timeZone ?? "none")}\n` }),
    command(setTimeZone, {
      example: "Europe/Berlin",
      text: async ({ timeZone }) => `The time zone is now ${plainText(timeZone)}.\n`,
      note: ({ inOtherZones }) => otherZonesText(inOtherZones),
    }),
    command(getClock, { text: clockReport }),
    command(confirmClock, {
      example: "now",
      text: clockReport,
      problems: ({ unreached }) =>
        unreached.length === 0 ? [] : [`Could not tell ${unreached.join(", ")}.`],
    }),
    command(setClockPolicy, { example: "wait", text: clockReport }),
    command(getLocation, { text: locationReport }),
    command(setLocation, { example: "52.52,13.41", text: locationReport }),
    command(clearLocation, {
      name: "mesh location delete",
      text: async () => "The mesh now has no location.\n",
    }),
    command(listEvents, {
      example: "--node kitchen --since 10m",
      newestPageOnly: true,
      rows({ items }) {
        const former = formerNodeNames(items);
        return items.toReversed().map((event) => ({ ...event, node: former.get(event.node) ?? event.node }));
      },
      columns: [
        { title: "Time", of: ({ timestamp }) => timestamp },
        { title: "Event", of: ({ type }) => type },
        { title: "Node", of: ({ node }) => node },
        { title: "What", of: ({ data }) => dataText(data) },
      ],
      note: ({ gaps = [] }) => gapsText(gaps),
    }),
  ],
};

const MAX_GAPS_SHOWN = 5;

function gapsText(gaps: readonly EventGap[]): string | null {
  const shown = gaps.slice(0, MAX_GAPS_SHOWN).map(({ count, since, source, until }) => {
    const period = since === null ? `before ${until}` : `between ${since} and ${until}`;
    return `${count} ${count === 1 ? "event" : "events"} of ${source} ${period}`;
  });
  if (gaps.length > shown.length) shown.push("more, which -o json lists");
  return shown.length === 0 ? null : `This node has missed ${shown.join("; ")}.`;
}

async function clockReport({ afterBoot, source, time }: ClockView): Promise<string> {
  return `${time}\n${timeSourceTexts[source ?? "none"]}\nAfter a boot: ${afterBoot}. ${timePolicyTexts[afterBoot]}.\n`;
}

async function allNodes(client: Caller, search?: string): Promise<readonly NodeView[]> {
  const filter = search === undefined ? {} : { search };
  return (await allPages((page) => client.call(listNodes, { ...page, ...filter }))).items;
}

function copiedCardsNote({ items }: z.infer<typeof listNodes.output>): string | null {
  const names = items.filter(({ machines = [] }) => machines.length > 1).map(({ name }) => name);
  if (names.length === 0) return null;
  return `Several machines run as ${names.join(", ")}, and drive no pins until you choose one: pictl nodes keep-machine --help`;
}
