import { expect, it } from "vitest";
import { readText } from "./read-text-file.ts";

const input = { readInput: async () => Buffer.alloc(2_048, "a") };

it("refuses a file that never ends", async () => {
  await expect(readText("/dev/zero", input)).rejects.toThrow(
    "Cannot read /dev/zero: it is larger than the limit of 1 MiB",
  );
});

it("accepts standard input up to the limit", async () => {
  expect(await readText("-", input, 2_048)).toHaveLength(2_048);
  await expect(readText("-", input, 1_024)).rejects.toThrow(
    "standard input: it is larger than the limit of 1 KiB",
  );
});
