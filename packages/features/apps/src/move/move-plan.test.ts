import { expect, it } from "vitest";
import type { AppMount, NodePlan } from "../contract/index.ts";
import { judgeMove } from "./move-plan.ts";

const disk = { id: "1", mountPoint: "/", device: "card", freeBytes: 9e9, totalBytes: 9e9 };
const photos: AppMount = {
  source: "/srv/photos",
  kind: "host",
  path: "/srv/photos",
  disk,
  bytes: 5e6,
  reason: null,
  problem: null,
  users: [],
  uses: ["move"],
  isReadOnly: false,
  exists: true,
  isEmpty: false,
  isChosen: false,
};
const samba = { name: "samba", app: null, isRunning: true, isReadOnly: false };
const left: Partial<AppMount> = { uses: ["backup"] };

function judge(here: Partial<AppMount>, there: Partial<AppMount>) {
  const mounts = [
    { ...photos, source: "/other" },
    { ...photos, source: here.source ?? photos.source, isEmpty: true, ...there },
  ];
  const plan = { refusals: [], mounts } as unknown as NodePlan;
  return judgeMove({
    name: "wiki",
    from: "a",
    to: "b",
    mounts: [{ ...photos, ...here }],
    plan,
    withoutHostData: false,
  });
}

it.each<[RegExp, Partial<AppMount>, Partial<AppMount>]>([
  [/samba on b can write/, {}, { users: [samba] }],
  [/^b: .* free disk space/, { bytes: 10e9 }, { source: "/srv" }],
  [/^Unplugged$/, { problem: { message: "Unplugged" } as AppMount["problem"] }, {}],
  [/and is empty on b\. .* --mount \/srv\/photos=backup,move$/, left, {}],
  [/and does not exist on b/, { ...left, isChosen: true }, { source: "/srv" }],
  [/and is empty on b\. .* --without-host-data$/, { ...left, bytes: null }, {}],
  [/stays on a\. .* --without-host-data$/, { ...left, path: null }, {}],
])("refuses a move with %s", (refusal, here, there) => {
  expect(judge(here, there).refusals).toEqual([expect.stringMatching(refusal)]);
});

it.each<[RegExp, Partial<AppMount>, Partial<AppMount>]>([
  [/^The data is copied first.* \/srv\/photos is copied \(5.* MB\)\.$/, {}, {}],
  [/The app's folder is copied\.$/, { source: ".", bytes: null, disk: null }, {}],
  [/already has data on b/, {}, { isEmpty: false }],
  [/from the disk at \/ to the disk at \/mnt on b/, {}, { disk: { ...disk, mountPoint: "/mnt" } }],
  [/The container samba keeps using the old copy/, { users: [{ ...samba, isRunning: false }] }, {}],
  [/The app share keeps using the old copy/, { users: [{ ...samba, app: "share", isReadOnly: true }] }, {}],
  [/stays on a\.$/, { ...left, isChosen: true }, { isEmpty: false }],
  [/\/tmp stays on a\.$/, { ...left, source: "/tmp", isEmpty: true }, {}],
])("allows a move with the remark %s", (remark, here, there) => {
  const { refusals, remarks } = judge(here, there);
  expect([refusals, remarks.join(" ")]).toEqual([[], expect.stringMatching(remark)]);
});
