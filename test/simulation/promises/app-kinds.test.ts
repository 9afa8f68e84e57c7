// Features: apps, deployments, jobs, logs, workloads
// Whatever `pictl apps list` shows, the other commands find.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, it } from "vitest";
import { goodAnswer } from "../../support/exit-codes/answers.ts";
import { type Outcome, pictl } from "../../support/exit-codes/command-lines.ts";
import { sessionStatus, startStubNode } from "../../support/exit-codes/stub-node.ts";

const stub = await startStubNode();
const directory = mkdtempSync(join(tmpdir(), "pictl-kinds-"));
afterAll(() => {
  stub.close();
  rmSync(directory, { recursive: true });
});

const LISTS: Readonly<Record<string, readonly object[]>> = {
  "apps.list": [
    { name: "wiki", kind: "compose" },
    { name: "hello", kind: "cluster" },
    { name: "twin", kind: "cluster" },
    { name: "twin", kind: "compose" },
    { name: "porch", kind: "compose" },
  ],
  "jobs.list": [{ name: "nightly" }],
  "nodes.list": [{ name: "porch" }],
  "workloads.list": [{}],
};

/** The node answers the lists, and finds nothing else. @returns also the other procedures that were called */
async function tried(line: string, denied?: string): Promise<Outcome & { readonly called: string }> {
  const called = new Set<string>();
  stub.reply = (procedure) => {
    if (procedure === undefined) return { answer: sessionStatus };
    if (procedure.name === denied) return { error: "PERMISSION_DENIED" };
    const items = LISTS[procedure.name];
    if (items === undefined) {
      called.add(procedure.name);
      return { error: "NOT_FOUND" };
    }
    const good = goodAnswer(procedure.output) as { readonly items: readonly object[] };
    return { answer: { ...good, items: items.map((item) => ({ ...good.items[0], ...item })) } };
  };
  const outcome = await pictl(
    { name: line, args: "" },
    { directory, env: { PICTL_URL: stub.url, PICTL_TOKEN: "pic_sample" } },
  );
  return { ...outcome, called: [...called].join(" ") };
}

it.each([
  ["apps get wiki", "apps.get"],
  ["apps get hello", "deployments.get"],
  ["apps get --name hello", "deployments.get"],
  ["get app hello -o json", "deployments.get"],
  ["apps rm hello --delete-volumes", "deployments.delete"],
  ["apps undo --revision 2 hello", "deployments.undo"],
  ["apps history wiki", "apps.history"],
  ["apps history hello", "deployments.history"],
  ["apps backup hello", "deployments.backup"],
  ["apps backups hello", "deployments.backups"],
  ["apps restore hello porch", "deployments.restore-data"],
  ["apps logs -n 5 hello", "workloads.logs"],
  ["apps delete twin", "apps.delete"],
  ["apps delete twin --kind cluster", "deployments.delete"],
  ["apps delete --kind=compose hello", "apps.delete"],
  ["logs -f wiki", "apps.logs"],
  ["logs hello", "workloads.logs"],
  ["logs nightly", "jobs.get"],
  ["logs porch", "nodes.logs"],
])("pictl %s calls only %s", async (line, procedure) => {
  const { called, stderr } = await tried(line);
  expect(called, stderr).toBe(procedure);
});

it("reaches a Compose app without the right to list apps", async () => {
  expect((await tried("apps get wiki", "apps.list")).called).toBe("apps.get");
});

it("deletes nothing if the kind is mistyped", async () => {
  expect(await tried("apps delete twin --kind clustr")).toMatchObject({ code: 2, called: "" });
});

it.each([
  ["apps restart hello", "hello runs in a cluster"],
  ["apps export wiki", "wiki is a Compose app"],
])("pictl %s explains that %s", async (line, reason) => {
  expect((await tried(line)).stderr).toContain(reason);
});
