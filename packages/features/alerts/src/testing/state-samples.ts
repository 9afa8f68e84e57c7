import { type StateSamples, secretsSample, stateSample } from "@pi-controller/feature/testing";
import type { manifest } from "../manifest.ts";
import { emptyJournal } from "../queue/journal.ts";
import { queueFormat } from "../state-files.ts";

const id = "phone";

export const stateSamples: StateSamples<typeof manifest> = {
  destinations: secretsSample,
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
