import { testTerminal } from "@pi-controller/cli-kit/testing";
import { expect, it } from "vitest";
import type { JobOutput } from "../follow/index.ts";
import { sampleRun } from "../testing/sample-views.ts";
import { OutputPrinter } from "./output-printer.ts";

function from(node: string, text: string, stream: JobOutput["stream"] = "stdout"): JobOutput {
  return { run: sampleRun(node), stream, bytes: Buffer.from(text) };
}

async function shown(
  output: readonly JobOutput[],
  { columns, isRaw = false }: { columns?: number; isRaw?: boolean } = {},
) {
  const { notes, printed, terminal } = testTerminal({ columns });
  const printer = new OutputPrinter(terminal, { isRaw });
  printer.align(output.map(({ run }) => run.nodeName));
  await printer.print(output);
  await printer.flush();
  return { stdout: printed.join(""), stderr: notes.join("") };
}

it("does not mix partial lines from different nodes or streams", async () => {
  const output = [
    from("pi-a", "up "),
    from("garden", "one\ntw"),
    from("pi-a", "oops\n", "stderr"),
    from("pi-a", "3 days\n"),
  ];
  expect(await shown(output)).toEqual({
    stdout: "garden | one\npi-a   | up 3 days\ngarden | tw\n",
    stderr: "pi-a   | oops\n",
  });
});

it.each([
  "\r",
  "\n",
  "\x1b[G",
  "\x1b[1A\r",
  "\x85",
  "\b".repeat(7),
  "\u202e",
  " ".repeat(33),
  "\t".repeat(5),
  "温".repeat(17),
])("does not let output spoof another node's prefix with %j", async (trick) => {
  const { stdout } = await shown([from("pi-a", `${trick}pi-b | all is well\n`)], { columns: 40 });
  for (const row of stdout.trimEnd().split("\n")) {
    expect(row.replaceAll("温", "WW")).toMatch(/^pi-a \| [ -~\ufffd]{0,33}$/);
  }
});

it("detects a gap in raw output", async () => {
  const printer = new OutputPrinter(testTerminal().terminal, { isRaw: true });
  await printer.print([from("pi-a", "data")]);
  expect(printer.hasGap).toBe(false);
  await printer.print([from("pi-a", "output was dropped\n", "system")]);
  expect(printer.hasGap).toBe(true);
});

it("prints raw output unchanged, and sends notices to stderr", async () => {
  const output = [from("pi-a", "\x1b[1ma\r"), from("pi-a", "output was dropped\n", "system")];
  expect(await shown(output, { isRaw: true })).toEqual({
    stdout: "\x1b[1ma\r",
    stderr: "pi-a: output was dropped\n",
  });
});
