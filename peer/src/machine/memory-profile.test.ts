import { totalmem } from "node:os";
import { afterEach, describe, expect, it, vi } from "vitest";
import { memoryProfile, spareMemoryBytes } from "./memory-profile.ts";

const MIB = 2 ** 20;
const limitCgroupTo = (bytes: number) => vi.spyOn(process, "constrainedMemory").mockReturnValue(bytes);
afterEach(() => void vi.restoreAllMocks());

describe("the memory profile", () => {
  it("is small up to 512 MiB", () => {
    const names = [416, 512, 513, 906].map((size) => memoryProfile(size * MIB).name);
    expect(names).toEqual(["small", "small", "normal", "normal"]);
  });

  it("follows the limit of the cgroup", () => {
    limitCgroupTo(200 * MIB);
    expect(memoryProfile()).toMatchObject({ name: "small", limitBytes: 200 * MIB });
    expect(spareMemoryBytes()).toBeLessThan(200 * MIB);
  });

  it.each([0, 2 ** 64])("follows the machine's memory when the cgroup's limit is %d", (bytes) => {
    limitCgroupTo(bytes);
    expect(memoryProfile().limitBytes).toBe(totalmem());
  });
});
