import { tableText } from "@pi-controller/cli-kit";
import { expect, it } from "vitest";
import { confirmFirewall } from "../contract/index.ts";
import { cli } from "./index.ts";

const options = cli.commands?.find(({ procedures }) => procedures.includes(confirmFirewall.name))?.options;
const confirmedBy = (...problems: readonly (string | null)[]) => ({
  items: problems.map((problem) => ({ name: "pi-a", state: "on", problem })),
});

it("pictl fails, and shows why, when one of several nodes has not confirmed the firewall", async () => {
  expect(options?.problems?.(confirmedBy(null, null), undefined)).toEqual([]);
  const output = confirmedBy(null, "The confirmation timed out");
  expect(options?.problems?.(output, undefined)).toEqual(["pi-a: The confirmation timed out"]);
  expect(await tableText(options?.rows?.(output) ?? [], options?.columns ?? [])).toContain(
    "The confirmation timed out",
  );
});
