import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { testTerminal } from "@pi-controller/cli-kit/testing";
import { describe, expect, it, onTestFinished } from "vitest";
import { run } from "./run.ts";

/** Runs without a login: these errors occur before any request is sent to a mesh. */
async function notesOf(typed: string): Promise<string> {
  const { notes, terminal } = testTerminal();
  const env = { PICTL_CONFIG: "/nowhere/config.json" };
  expect(await run(typed.split(" "), { terminal, env })).toBe(2);
  return notes.join("");
}

it("explains how to pass a password without a terminal", async () => {
  const { notes, terminal } = testTerminal({ isInteractive: false });
  const env = { PICTL_PASSWORD: "nonsense, but long" };
  expect(await run(["users", "create", "mona", "monitor"], { terminal, env })).toBe(2);
  expect(await run(["nodes", "join-tokens", "create", "1", "1"], { terminal, env: {} })).toBe(2);
  expect(notes).toEqual([
    "Cannot prompt for the new password without a terminal: put it in newPassword of a --file\n",
    "There is no terminal to ask for the password: put it in the environment variable PICTL_PASSWORD\n",
  ]);
});

it("passes a --help after -- through to the command", async () => {
  expect(await notesOf("doctor kitchen -- --help")).toContain("Name one node");
});

describe("a mistyped command", () => {
  it.each([
    ["pins set kitchen GPIO17", "VALUE is missing"],
    ["pins set kitchen GPIO17 hgh", "“hgh” must be high, low, or for PWM"],
    ["nodes update kitchen --watch", "--watch only works with read-only commands"],
    ["get nods", "There is no command “get nods”. Did you mean “nodes”?"],
    ["stauts", "Did you mean “status”?"],
    ["pins togle kitchen GPIO17", "Did you mean “toggle”?"],
    ["nodes list --serach pi", "Did you mean “--search”?"],
    ["logs --folow", "Did you mean “--follow”?"],
    ["pins reserve kitchen GPIO17 input --ttl 30", "--ttl needs a unit, such as 30s"],
    ["account api-tokens create deploy 12h", "--expires-in must be a whole number of days"],
    ["users list -l room=garden", "-l is for commands that"],
    ["get", "What do you want to get?"],
    ["--colour", "Unknown option '--colour'"],
    ["logout home porch", "Unexpected argument “porch”"],
    ["nodes get kitchen porch", "Unexpected argument “porch”"],
  ])("%s prints a hint", async (typed, problem) => {
    expect(await notesOf(typed)).toContain(problem);
  });
});

/** Sets up a login to one mesh. @returns where it is saved */
function loggedIn(url: string): string {
  const directory = mkdtempSync(join(tmpdir(), "pictl-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const file = join(directory, "config.json");
  const tokenExpiresAt = "2100-01-01T00:00:00.000Z";
  const home = { urls: [url], rootCertificate: null, userName: "mona", token: "pic_1", tokenExpiresAt };
  writeFileSync(file, JSON.stringify({ current: "home", contexts: { home } }));
  return file;
}

/** A node that gives the same response to every request. @returns its URL, and a way to stop it */
async function node(status: number, body: unknown) {
  return listening(
    createServer((_request, answer) => {
      answer.writeHead(status, { "content-type": "application/json" }).end(JSON.stringify(body));
    }),
  );
}

describe("the API request", () => {
  const id = `manual-${"0".repeat(36)}`;
  it.each([
    ["get nodes --search pi", /^\/api\/v2\/nodes\?.*search=pi/],
    ["nodes get --search pi -o json", /^\/api\/v2\/nodes\?.*search=pi/],
    ["nodes --search pi", /^\/api\/v2\/nodes\?.*search=pi/],
    ["ls -l room=garden -l floor", /^\/api\/v2\/nodes\?.*label=room%3Dgarden%2Cfloor/],
    ["events --since 10m", /^\/api\/v2\/events\?.*since=\d{4}-/],
    ["nodes -o json", /^\/api\/v2\/nodes(\?|$)/],
    ["-o json nodes", /^\/api\/v2\/nodes(\?|$)/],
    ["security audit", /^\/api\/v2\/audit/],
    ["events --limit 2", /^\/api\/v2\/events\?.*limit=2/],
    [`get node ${id}`, new RegExp(`^/api/v2/nodes/${id}$`)],
    [`get node --id ${id}`, new RegExp(`^/api/v2/nodes/${id}$`)],
    [`nodes -o json get ${id}`, new RegExp(`^/api/v2/nodes/${id}$`)],
  ])("for %s has the expected path and query", async (typed, path) => {
    const asked: string[] = [];
    const { url } = await listening(
      createServer((request, answer) => {
        asked.push(request.url ?? "");
        answer.writeHead(404).end();
      }),
    );
    await run(typed.split(" "), { terminal: testTerminal().terminal, env: { PICTL_CONFIG: loggedIn(url) } });
    expect(asked).toEqual([expect.stringMatching(path)]);
  });
});

it("links an error to the manual on the node that it talks to", async () => {
  const { url } = await node(503, {
    type: "about:blank",
    title: "x",
    status: 503,
    code: "UNAVAILABLE",
    detail: "Too few voters",
    correlationId: "1",
    manual: "guides/locks#voters",
  });
  const { notes, terminal } = testTerminal();
  expect(await run(["mesh", "locks", "list"], { terminal, env: { PICTL_CONFIG: loggedIn(url) } })).toBe(1);
  expect(notes).toEqual(["Too few voters\n", `Help: ${url}/manual/guides/locks.html#voters\n`]);
});

async function listening(server: Server) {
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  const stop = () => new Promise((resolve) => server.close(resolve));
  onTestFinished(async () => {
    await stop();
  });
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, stop };
}

it.each(["pins set kitchen high", "pins release kitchen"])(
  "%s reports that the pin is missing",
  async (typed) => {
    const { url } = await node(200, { items: [], total: 0, nextCursor: null });
    const { notes, terminal } = testTerminal();
    expect(await run(typed.split(" "), { terminal, env: { PICTL_CONFIG: loggedIn(url) } })).toBe(2);
    expect(notes.join("")).toContain("“kitchen” must be a node and its pin, such as kitchen GPIO17");
  },
);

it("points to the operations when a change times out", async () => {
  const { url } = await node(504, {
    type: "about:blank",
    title: "x",
    status: 504,
    code: "DEADLINE_EXCEEDED",
    detail: "porch is off",
    correlationId: "1",
  });
  const { notes, terminal } = testTerminal();
  expect(
    await run(["clusters", "delete", "home", "--yes"], { terminal, env: { PICTL_CONFIG: loggedIn(url) } }),
  ).toBe(1);
  expect(notes.at(-1)).toContain("pictl operations list\n");
});

describe("a login", () => {
  it("that has expired suggests logging in again on the same node", async () => {
    const problem = {
      type: "about:blank",
      title: "x",
      status: 401,
      code: "UNAUTHENTICATED",
      detail: "It expired",
    };
    const { url } = await node(401, { ...problem, correlationId: "1" });
    const { notes, terminal } = testTerminal();
    expect(await run(["get", "nodes"], { terminal, env: { PICTL_CONFIG: loggedIn(url) } })).toBe(4);
    expect(notes.at(-1)).toBe(`Log in again: pictl login ${url} --user mona\n`);
  });

  it.each([
    [401, "UNAUTHENTICATED", "The token is not valid"],
    [403, "FAILED_PRECONDITION", "This node is not set up yet"],
  ])("on a revoked node suggests logging in on another node: %i", async (status, code, detail) => {
    const { url } = await node(status, {
      type: "about:blank",
      title: "x",
      status,
      code,
      detail,
      correlationId: "1",
    });
    const { notes, terminal } = testTerminal();
    await run(["get", "nodes"], { terminal, env: { PICTL_CONFIG: loggedIn(url) } });
    // A node that rejects the token is a member, so the user can log in there.
    const address = status === 401 ? url : "ADDRESS";
    expect(notes.join("")).toMatch(
      new RegExp(`(Revoking a node|been revoked).*: pictl login ${address} --user mona\n$`),
    );
  });

  it("to an unreachable mesh explains how to use another node", async () => {
    const { stop, url } = await node(200, {});
    await stop();
    const { notes, terminal } = testTerminal();
    expect(await run(["get", "nodes"], { terminal, env: { PICTL_CONFIG: loggedIn(url) } })).toBe(3);
    expect(notes.join("")).toContain(
      "cannot be reached: the connection was refused\nCheck that the nodes are running",
    );
  });

  it("creates no token if the config file is damaged", async () => {
    const { url } = await node(500, {});
    const file = loggedIn(url);
    writeFileSync(file, "{");
    const { notes, terminal } = testTerminal();
    expect(await run(["login", url, "--user", "mona"], { terminal, env: { PICTL_CONFIG: file } })).toBe(2);
    expect(notes).toEqual([`${file} is damaged: delete it, and log in again\n`]);
  });

  it("creates no token if the config file cannot be written", async () => {
    const { url } = await node(500, {});
    const { notes, terminal } = testTerminal();
    const env = { PICTL_CONFIG: "/proc/nothing/config.json" };
    expect(await run(["login", url, "--user", "mona"], { terminal, env })).toBe(2);
    expect(notes).toEqual([expect.stringContaining("Cannot write /proc/nothing/config.json: ENOENT")]);
  });

  it.each([
    [401, "UNAUTHENTICATED", /^Logged out of \S+\n$/],
    [503, "UNAVAILABLE", /Could not end the API token: Not now\nIt stays valid/],
  ])("is forgotten by logout even if the node answers %i", async (status, code, note) => {
    const { url } = await node(status, {
      type: "about:blank",
      title: "x",
      status,
      code,
      detail: "Not now",
      correlationId: "1",
    });
    const file = loggedIn(url);
    const { notes, terminal } = testTerminal();
    expect(await run(["logout"], { terminal, env: { PICTL_CONFIG: file } })).toBe(0);
    expect(notes.join("")).toMatch(note);
    expect(readFileSync(file, "utf8")).not.toContain(url);
  });

  it("is kept by logout --help", async () => {
    const file = loggedIn("http://127.0.0.1:1");
    const before = readFileSync(file, "utf8");
    const { printed, terminal } = testTerminal();
    expect(await run(["logout", "--help"], { terminal, env: { PICTL_CONFIG: file } })).toBe(0);
    expect(await run(["help", "logout"], { terminal, env: { PICTL_CONFIG: file } })).toBe(0);
    expect(printed[0]).toContain("Usage: pictl logout");
    expect(printed[1]).toBe(printed[0]);
    expect(readFileSync(file, "utf8")).toBe(before);
  });
});

it("explains how to set a virtual address when there is none", async () => {
  const { url } = await node(200, { address: null, nodes: [] });
  const { notes, terminal } = testTerminal();
  expect(await run(["mesh", "address", "get"], { terminal, env: { PICTL_CONFIG: loggedIn(url) } })).toBe(0);
  expect(notes.join("")).toMatch(/no virtual address.*pictl mesh address set --address/);
});

it("writes a download to stdout unchanged, but not to a terminal", async () => {
  const content = Buffer.from([0, 10, 13, 27, 128, 255]);
  const asked: (string | undefined)[] = [];
  const server = createServer(({ url }, answer) => {
    asked.push(url);
    answer.writeHead(200, { "content-length": content.byteLength }).end(content);
  });
  const { url } = await listening(server);
  const env = { PICTL_CONFIG: loggedIn(url) };
  const typed = ["backups", "download-cluster", "01JBAAAAAAAAAAAAAAAAAAAAAA"];
  const shown = testTerminal({ columns: 80 });
  expect(await run(typed, { terminal: shown.terminal, env })).toBe(2);
  expect(shown).toMatchObject({ printed: [], notes: [expect.stringContaining("> FILE")] });
  expect(asked).toEqual([]);
  const saved = testTerminal({ isAnimated: true });
  expect(await run(typed, { terminal: saved.terminal, env })).toBe(0);
  expect(Buffer.from(saved.printed.join(""), "latin1").equals(content)).toBe(true);
  expect(asked.at(-1)).toBe(`/api/v2/cluster-backups/${typed[2]}/file`);
});

it("sends the name of an uploaded file only if the route needs it", async () => {
  const asked: (string | undefined)[] = [];
  const server = createServer((request, answer) => {
    asked.push(request.url);
    request.resume().once("end", () => answer.writeHead(404).end());
  });
  const { url } = await listening(server);
  const config = loggedIn(url);
  for (const words of ["backups upload-cluster lab", "updates k3s upload v1.37.2+k3s1"]) {
    const { terminal } = testTerminal();
    expect(await run([...words.split(" "), config], { terminal, env: { PICTL_CONFIG: config } })).toBe(5);
  }
  expect(asked.filter((path) => path?.startsWith("/api/"))).toEqual([
    "/api/v2/cluster-backups/lab",
    "/api/v2/k3s-releases/v1.37.2%2Bk3s1/config.json",
  ]);
});

it("fails when a node has not confirmed an emergency stop", async () => {
  const stoppedExcept = async (...unconfirmed: readonly string[]) => {
    const { url } = await node(200, { mesh: [], nodes: [], unconfirmed, unprotected: [] });
    const { notes, terminal } = testTerminal();
    const code = await run(["pins", "stop-all"], { terminal, env: { PICTL_CONFIG: loggedIn(url) } });
    return { code, text: notes.join("") };
  };
  expect(await stoppedExcept()).toMatchObject({ code: 0 });
  const late = "12D3KooWBeijxU46Bb9Y4FzMVMUXBYWzeSE8xbMhy2G9Lr2qXzTo";
  expect(await stoppedExcept(late)).toEqual({ code: 1, text: expect.stringContaining(late) });
});

describe("deleting a cluster", () => {
  const path = "/var/lib/rancher/k3s/storage/pvc-1_default_photos";
  const volume = { node: "node-a-0000", nodeName: "pi-a", claim: "default/photos", path, bytes: 2.5e9 };
  const operation = {
    id: "01JBAAAAAAAAAAAAAAAAAAAAAA",
    kind: "clusters.delete",
    title: "Delete cluster home",
    subject: { type: "cluster", id: "home" },
    state: "planned",
    progress: 0,
    by: "mona",
    createdAt: "2026-12-01T00:00:00.000Z",
    endedAt: null,
    steps: [],
    remarks: [],
    problem: null,
    cancellable: true,
    coordinator: volume.node,
  };

  /** Runs the command and answers no. @returns what it showed, and the queries that it sent */
  async function declined(flags: string, state = "planned") {
    const queries: URLSearchParams[] = [];
    const server = createServer((request, answer) => {
      const query = new URL(request.url ?? "", "http://node").searchParams;
      queries.push(query);
      const volumes = [{ ...volume, action: query.get("deleteVolumes") === "true" ? "delete" : "keep" }];
      const plan = {
        cluster: "home",
        version: "v1.37.2+k3s1",
        datastore: "sqlite",
        nodes: [],
        canStart: true,
      };
      answer.writeHead(202, { "content-type": "application/json" });
      const isFollowing = request.url?.includes("/operations/");
      const change = { ...plan, volumes, operation: { ...operation, state } };
      answer.end(
        JSON.stringify(isFollowing ? { ...operation, state: "done", endedAt: operation.createdAt } : change),
      );
    });
    const env = { PICTL_CONFIG: loggedIn((await listening(server)).url) };
    const { notes, printed, terminal } = testTerminal();
    await run(`clusters delete home ${flags}`.split(" "), { terminal, env });
    return { shown: [...notes, ...printed].join(""), queries };
  }

  it("lists its volumes in the plan", async () => {
    expect((await declined("--dry-run")).shown).toMatch(/default\/photos +pi-a +2\.5 GB +kept +\/var\/lib/);
  });

  it("lists its volumes when --yes skips the question", async () => {
    expect((await declined("--yes", "running")).shown).toMatch(/default\/photos +pi-a +2\.5 GB +kept/);
  });

  it("does not follow the operation with --no-wait", async () => {
    expect((await declined("--yes --no-wait", "running")).queries).toHaveLength(1);
  });

  it("lists the volumes that would be deleted before it asks", async () => {
    const { queries, shown } = await declined("--delete-volumes");
    expect(shown).toMatch(/default\/photos +pi-a +2\.5 GB +deleted/);
    expect(queries.map((query) => query.get("dryRun"))).toEqual(["true"]);
  });
});
