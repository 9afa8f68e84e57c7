import { sampleNodeId } from "@pi-controller/runtime/testing";
import { expect, it, vi } from "vitest";
import { targetsBackupPart } from "./backup-part.ts";

const target = { id: "01JAAAAAAAAAAAAAAAAAAAA900", kind: "folder", place: "/mnt/usb", node: sampleNodeId(1) };
const SUCCESSOR = sampleNodeId(2);
const standbys = [sampleNodeId(3)];

it.each([true, false])(
  "a restore signs a target and its standbys only if it was signed: %s",
  async (wasSigned) => {
    const add = vi.fn();
    const part = targetsBackupPart({
      approvals: { add, has: () => wasSigned },
      documents: { node: () => ({ collection: () => ({ all: () => [] }) }) },
      isRemoved: () => false,
      nodes: { nameOf: () => "shed" },
      targets: { all: () => [], atHome: () => [target] },
    } as never);
    const calls = { call: async () => ({ standbys }) };
    const request = { calls, occasion: "replacement", successorOf: () => SUCCESSOR };
    const compared = await part.compare?.((await part.save()) ?? [], request as never);
    for (const each of compared?.differences ?? []) if ("apply" in each) await each.apply?.();
    expect(add.mock.calls.map(([approval]) => approval)).toMatchObject(
      wasSigned ? [{ node: SUCCESSOR, standbys }] : [],
    );
  },
);
