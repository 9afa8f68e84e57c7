import { type StateSamples, stateSample } from "@pi-controller/feature/testing";
import type { StoredChannel } from "../channels/channel-store.ts";
import { secretDigest } from "../channels/destination.ts";
import type { manifest } from "../manifest.ts";
import { emptyJournal } from "../queue/journal.ts";
import { channelsFormat, queueFormat } from "../state-files.ts";

const id = "01JGFJJZ000000000000000000";

function channel(name: string): StoredChannel {
  const secret = {
    salt: "5a17",
    destination: { kind: "ntfy", url: `https://ntfy.example.org/${name}` },
  } as const;
  const signed = { secretDigest: secretDigest(secret), signature: "signature" };
  return {
    record: {
      name,
      id,
      version: 1,
      verb: "create",
      kind: "ntfy",
      topics: ["nodes"],
      delaySeconds: 60,
      paused: false,
      to: [],
      ...signed,
    },
    secret,
  };
}

export const stateSamples: StateSamples<typeof manifest> = {
  channels: stateSample(channelsFormat, [channel("phone"), channel("tablet")]),
  queue: stateSample(queueFormat, [
    {
      journals: { [id]: emptyJournal },
      reported: { [id]: ["disk"] },
      descriptions: { disk: { title: "The disk is full", topic: "disks" } },
      departures: {},
      alarms: [],
    },
    {
      journals: { [id]: { ...emptyJournal, dropped: 3 } },
      reported: {},
      descriptions: {},
      departures: {},
      alarms: [],
    },
  ]),
};
