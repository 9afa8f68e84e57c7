import { MeshError } from "@pi-controller/schema";
import { expect, it, onTestFinished, vi } from "vitest";
import { fakeCli, KITCHEN, PORCH } from "../testing/cli.ts";

const AT = "2026-12-24T08:00:00.000Z";
const HOSTILE = "\u001b[31mred\u001b[0m\u001b]0;title\u0007 a\rb\u009bc\u202ed";
const line = (text: string, service = "web", node = KITCHEN) => ({
  at: AT,
  node,
  service,
  stream: "stdout",
  text,
});
const page = (items: object[], cursor = "1", unreachable: string[] = []) => ({ items, cursor, unreachable });

it("prints each line after its service's name", async () => {
  const { run, stdout } = fakeCli({ "apps.logs": () => page([line("ready"), line("up", "db")]) });
  expect(await run("logs", "wiki")).toBe(0);
  expect(stdout()).toBe("web | ready\ndb  | up\n");
});

it.each([[[]], [["-o", "json"]]])("lets no control character through with %j", async (flags) => {
  const { run, stdout } = fakeCli({ "apps.logs": () => page([line(HOSTILE, "\u001bcweb")]) });
  await run("logs", "wiki", ...flags);
  expect(stdout()).toMatch(/^[ -~]*red[ -~]*\n$/);
});

it("keeps the text intact in JSON", async () => {
  const { run, stdout } = fakeCli({ "apps.logs": () => page([line(HOSTILE)]) });
  await run("logs", "wiki", "-o", "json");
  expect(JSON.parse(stdout())).toEqual(line(HOSTILE));
});

it("exits with 1 if a node does not answer", async () => {
  const { run, stderr, stdout } = fakeCli({ "apps.logs": () => page([line("ready")], "1", [PORCH]) });
  expect(await run("logs", "wiki")).toBe(1);
  expect([stdout(), stderr()]).toEqual(["kitchen/web | ready\n", "No logs from porch: not responding\n"]);
});

it("follows across an outage without repeating a line", async () => {
  await import("./logs.ts");
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const down = new MeshError("UNAVAILABLE", "kitchen is not responding");
  const answers = [
    page([line("one")]),
    down,
    down,
    page([line("two")], "2"),
    new MeshError("NOT_FOUND", "Deleted"),
  ];
  const { calls, run, stderr, stdout } = fakeCli({
    "apps.logs": () => {
      const answer = answers.shift();
      if (answer instanceof MeshError) throw answer;
      return answer;
    },
  });
  const ended = run("logs", "wiki", "-f").catch((error: unknown) => error);
  await vi.waitFor(() => expect(calls).not.toEqual([]));
  await vi.runAllTimersAsync();
  expect(await ended).toMatchObject({ code: "NOT_FOUND" });
  expect(calls.map(({ input }) => input["cursor"])).toEqual([undefined, "1", "1", "1", "2"]);
  expect(stdout()).toBe("web | one\nweb | two\n");
  expect(stderr()).toBe("kitchen is not responding. Retrying...\nReconnected\n");
});
