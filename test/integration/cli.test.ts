// Features: all

import { execFile, execFileSync, spawn } from "node:child_process";
import { randomBytes, X509Certificate } from "node:crypto";
import { once } from "node:events";
import { readFileSync, statSync, writeFileSync } from "node:fs";
import { userInfo } from "node:os";
import { dirname, join } from "node:path";
import type { BackupList, BackupView } from "@pi-controller/backups";
import { commands } from "@pi-controller/cli/commands";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { resources } from "../../packages/edges/http/src/testing/catalog-resources.ts";
import { capabilities, skipWithout } from "../capabilities.ts";
import { addUser, bearerOf, json, logIn } from "../support/acts.ts";
import { enrolMesh } from "../support/meshes.ts";
import { installPackedCli } from "../support/packed-cli.ts";
import { Cleanup, type PeerProcess } from "../support/peer-process.ts";
import { appCode } from "../support/second-factor.ts";
import { waitFor } from "../support/wait.ts";

/** `e_machine` of ELF's header. */
const EM_AARCH64 = 183;
const cleanup = new Cleanup();
afterAll(() => cleanup.run());

let peers: readonly PeerProcess[];
let env: NodeJS.ProcessEnv;
let socketDirectory: string;
/** The npm package. */
let program: string;

interface Result {
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}

/** Runs `pictl` with these arguments. */
function pictl(...args: readonly string[]): Promise<Result> {
  return pictlWith({}, ...args);
}

function pictlWith(others: NodeJS.ProcessEnv, ...args: readonly string[]): Promise<Result> {
  return new Promise((resolve) => {
    execFile(program, args, { env: { ...env, ...others } }, (error, stdout, stderr) => {
      resolve({ code: error === null ? 0 : Number(error.code), stdout, stderr });
    });
  });
}

function first(): PeerProcess {
  const [peer] = peers;
  if (peer === undefined) throw new Error("There is a mesh");
  return peer;
}

beforeAll(async () => {
  program = await installPackedCli(cleanup.temporaryDirectory());
  socketDirectory = cleanup.temporaryDirectory();
  peers = await enrolMesh(cleanup, 2, {
    meshName: "home",
    flags: ["--login-group", execFileSync("id", ["-gn"], { encoding: "utf8" }).trim()],
    env: [{ RUNTIME_DIRECTORY: socketDirectory }],
  });
  env = {
    ...process.env,
    PICTL_CONFIG: join(cleanup.temporaryDirectory(), "config.json"),
    PICTL_PASSWORD: first().access?.password,
  };
});

/** Runs `pictl` in a pseudo-terminal, and answers its question once `answerTo` finds one in the output. @returns all output */
async function answerInTerminal(
  others: NodeJS.ProcessEnv,
  args: readonly string[],
  answerTo: (shown: string) => string | undefined,
) {
  const command = [program, ...args].join(" ");
  const child = spawn("script", ["-qec", command, "/dev/null"], { env: { ...env, ...others } });
  onTestFinished(() => void child.kill("SIGKILL"));
  let shown = "";
  child.stdout.on("data", (chunk: Buffer) => {
    shown += chunk.toString();
  });
  const ended = once(child, "close");
  child.stdin.write(`${await waitFor("it asks for a code", () => answerTo(shown))}\r`);
  expect(await ended, shown).toEqual([0, null]);
  return shown;
}

/** Types the app's code for the key that `pictl` shows. */
async function setUpInTerminal(others: NodeJS.ProcessEnv, ...args: readonly string[]) {
  const keyIn = (text: string) => /the key (\w{32}).*Code from the app/s.exec(text)?.[1] ?? "";
  const shown = await answerInTerminal(others, args, (text) =>
    keyIn(text) ? appCode(keyIn(text)) : undefined,
  );
  return { secret: keyIn(shown), recoveryCodes: shown.match(/(?<= {2})\w{4}-\w{4}-\w{4}/g) ?? [] };
}

describe("pictl", () => {
  it("installs offline into an empty folder, and runs on the installed Node.js", () => {
    const [source, folder] = [dirname(program), cleanup.temporaryDirectory()];
    const npm = (cwd: string, ...args: readonly string[]) =>
      execFileSync("npm", [...args, "--offline", "--no-audit", "--no-fund"], { cwd, encoding: "utf8" });
    const file = npm(source, "pack", "--silent").trim();
    npm(folder, "install", "--global", "--prefix", folder, join(source, file));
    const installed = (...args: readonly string[]) =>
      execFileSync(join(folder, "bin", "pictl"), args, { encoding: "utf8", env });
    expect(installed("--version")).toMatch(/^pictl \d+\.\d+\.\d+\n$/);
    expect(installed("nodes", "--help")).toContain("List the nodes");
    expect(installed("contexts")).toBe("NAME  USER  UNTIL  ADDRESS\n");
  });

  it("trusts a mesh only by its root fingerprint, and keeps the login private to its user", async () => {
    const url = first().url.replace("http:", "https:");
    const login = (fingerprint: string) =>
      pictl("login", url, "--user", "admin", "--fingerprint", fingerprint);
    expect(await pictl("get", "nodes")).toMatchObject({
      code: 4,
      stderr: expect.stringContaining("not logged in"),
    });
    expect(await login("00:11")).toMatchObject({
      code: 2,
      stderr: expect.stringContaining("a different fingerprint"),
    });
    const root = new X509Certificate(await (await fetch(`${first().url}/root.pem`)).text());
    // pi-b joined by token, and no admin has logged in since.
    const joined = peers.at(-1)?.url.replace("http:", "https:") ?? "";
    expect(
      await pictl("login", joined, "--user", "admin", "--fingerprint", root.fingerprint256),
    ).toMatchObject({ code: 0 });
    expect(await login(root.fingerprint256)).toMatchObject({ code: 0, stderr: "Logged in to home\n" });
    const file = join(cleanup.temporaryDirectory(), "root.pem");
    writeFileSync(file, root.toString());
    // As behind a proxy with a certificate of its own: the system trusts the page, and nobody is asked.
    const trusting = { NODE_EXTRA_CA_CERTS: file, PICTL_CONFIG: `${file}.json` };
    expect(await pictlWith(trusting, "login", url, "--user", "admin")).toMatchObject({ code: 0 });
    expect(await pictlWith(trusting, "get", "nodes", "-o", "name")).toMatchObject({ stdout: "pi-a\npi-b\n" });
    expect(statSync(env["PICTL_CONFIG"] ?? "").mode & 0o777).toBe(0o600);
    expect(readFileSync(env["PICTL_CONFIG"] ?? "", "utf8")).not.toContain(env["PICTL_PASSWORD"]);
  });

  it("logs in without a password when its code is approved in the web UI", async () => {
    const file = join(cleanup.temporaryDirectory(), "config.json");
    const url = first().url;
    const waiting = spawn(program, ["login", url, "--browser", "--days", "1"], {
      env: { ...env, PICTL_CONFIG: file, PICTL_PASSWORD: undefined },
    });
    onTestFinished(() => void waiting.kill("SIGKILL"));
    let shown = "";
    waiting.stderr.on("data", (chunk: Buffer) => {
      shown += chunk.toString();
    });
    const { code } = await waitFor(
      "it shows a code",
      () => /^ {2}(?<code>\w{4}-\w{4})$/m.exec(shown)?.groups,
    );
    expect(shown).toContain("/security/api-tokens?terminal");
    expect(await pictl("terminal-logins", "approve", String(code))).toMatchObject({ code: 0 });
    await waitFor("it ends", () => waiting.exitCode !== null);
    expect(shown).toContain("Logged in to home");
    expect((await pictlWith({ PICTL_CONFIG: file }, "get", "nodes", "-o", "name")).stdout).toBe(
      "pi-a\npi-b\n",
    );
  });

  it("shows the state of the mesh", async () => {
    expect(await pictl("status")).toMatchObject({ code: 0, stdout: expect.stringContaining("2 of 2 alive") });
  });

  it("lists, changes and drives resources by name", async () => {
    expect((await pictl("get", "nodes", "-o", "name")).stdout).toBe("pi-a\npi-b\n");
    expect((await pictl("nodes", "update", "pi-b", "--name", "kitchen", "-o", "name")).stdout).toBe(
      "kitchen\n",
    );
    await waitFor("all know the new name", async () => (await first().stateOf("kitchen")) !== undefined);
    expect((await pictl("get", "node", "kitchen")).code).toBe(0);
    const written = await pictl("pins", "set", "kitchen", "GPIO17", "high");
    expect(written).toMatchObject({
      code: 0,
      stdout: expect.stringMatching(/^kitchen +GPIO17 +output +high +admin/m),
    });
    expect((await pictl("pins", "set", "kitchen", "17", "off")).stdout).toMatch(
      /^kitchen +GPIO17 +output +low/m,
    );
    expect((await pictl("pins", "release", "kitchen", "GPIO17")).code).toBe(0);
    expect(await pictl("pins", "release", "kitchen", "GPIO17")).toMatchObject({
      code: 5,
      stderr: "GPIO17 of kitchen is not reserved\n",
    });
    expect((await pictl("__complete", "nodes", "get", "kit")).stdout).toBe("kitchen\n");
  });

  it("follows the changes of a node's pins without --watch", async () => {
    await pictl("pins", "set", "kitchen", "GPIO22", "low");
    const following = spawn(program, ["pins", "changes", "--node", "kitchen", "--id", "kitchen/GPIO22"], {
      env,
    });
    onTestFinished(() => void following.kill("SIGKILL"));
    let shown = "";
    following.stdout.on("data", (chunk: Buffer) => {
      shown += chunk.toString();
    });
    const isShown = async () => {
      for (const level of ["high", "low"]) await pictl("pins", "set", "kitchen", "GPIO22", level);
      return /kitchen {2}gpio\.state\.changed .*level=high/.test(shown);
    };
    await waitFor("a write is shown", isShown);
    expect((await pictl("pins", "release", "kitchen", "GPIO22")).code).toBe(0);
  });

  it("refers to users by name", async () => {
    expect(await pictl("users", "get", "admin", "-o", "name")).toMatchObject({ code: 0, stdout: "admin\n" });
    expect(await pictl("users", "get", "nobody")).toMatchObject({
      code: 5,
      stderr: "There is no user called nobody\n",
    });
  });

  it("needs no login for members of its Unix group, but only on the Pi itself", async () => {
    const login = { PICTL_CONFIG: "/nowhere", PICTL_SOCKET: join(socketDirectory, "pictl.sock") };
    const asMember = (...args: readonly string[]) => pictlWith(login, ...args);
    const { username } = userInfo();
    expect(statSync(login.PICTL_SOCKET).mode & 0o777).toBe(0o660);
    expect((await asMember("get", "nodes", "-o", "name")).stdout).toBe("kitchen\npi-a\n");
    expect((await asMember("logs", "pi-a", "--search", "serving")).stdout).toContain("Serving http");
    expect(await asMember("pins", "set", "pi-a", "GPIO27", "high")).toMatchObject({
      code: 0,
      stdout: expect.stringContaining(`unix:${username}`),
    });
    expect(await asMember("pins", "set", "pi-a", "GPIO27", "off")).toMatchObject({
      code: 0,
      stdout: expect.stringContaining("low"),
    });
    expect((await asMember("pins", "release", "pi-a", "GPIO27")).code).toBe(0);
    expect((await asMember("pins", "set", "pi-a", "GPIO13", "50%")).code).toBe(0);
    const off = await asMember("pins", "set", "pi-a", "GPIO13", "off", "-o", "json");
    expect(JSON.parse(off.stdout)).toMatchObject({ observed: { value: { dutyCycle: 0 } } });
    expect((await asMember("pins", "release", "pi-a", "GPIO13")).code).toBe(0);
    for (const command of [
      ["pins", "set", "kitchen", "GPIO27", "high"],
      ["logs", "kitchen"],
      ["nodes", "update", "kitchen", "--name", "cellar"],
      ["pins", "stop-all", "--reason", "test"],
      ["get", "users"],
      ["account", "api-tokens", "list"],
    ]) {
      const { code, stderr } = await asMember(...command);
      expect({ command, code, stderr }).toMatchObject({
        code: 4,
        stderr: expect.stringContaining("pictl login"),
      });
    }
    const { items } = JSON.parse(
      (await pictl("security", "audit", "list", "--node", "pi-a", "-o", "json")).stdout,
    );
    expect(items).toContainEqual(expect.objectContaining({ actor: `unix:${username}`, via: "unix-group" }));
  });

  it("asks before destructive actions, and explains errors", async () => {
    await pictl("nodes", "create", "127.1.0.9", "--name", "printer");
    expect(await pictl("nodes", "remove", "printer")).toMatchObject({
      code: 2,
      stderr: expect.stringContaining("--yes"),
    });
    expect((await pictl("nodes", "remove", "printer", "--yes")).code).toBe(0);
    expect(await pictl("nodes", "update", "kitchen", "--name", "Über")).toMatchObject({
      code: 2,
      stderr: expect.stringContaining("name: must"),
    });
  });

  it("uploads a file", async () => {
    const file = join(cleanup.temporaryDirectory(), "k3s-arm64");
    const program = Buffer.alloc(64);
    program.write("\x7fELF\x02\x01", "latin1");
    program.writeUInt16LE(EM_AARCH64, 18);
    writeFileSync(file, program);
    const uploaded = await pictl("updates", "k3s", "upload", "v1.37.2+k3s1", file, "-o", "json");
    expect(JSON.parse(uploaded.stdout || uploaded.stderr)).toMatchObject({
      fileName: "k3s-arm64",
      bytes: 64,
    });
    expect(await pictl("updates", "k3s", "upload", "v1.37.2+k3s1", "/nowhere/k3s-arm64")).toMatchObject({
      code: 2,
    });
  });

  it("downloads an uploaded file unchanged", async () => {
    const file = join(cleanup.temporaryDirectory(), "lab.age");
    const header = "age-encryption.org/v1\n-> X25519 nobody\nnothing\n--- nothing\n";
    const content = Buffer.concat([Buffer.from(header), randomBytes(5_000_000)]);
    writeFileSync(file, content);
    const uploaded = await pictl("backups", "upload-cluster", "lab", file, "-o", "json");
    const { id } = JSON.parse(uploaded.stdout) as { readonly id: string };
    const line = '"$0" backups download-cluster "$1" > "$2"';
    execFileSync("sh", ["-c", line, program, id, `${file}.copy`], { env });
    expect(readFileSync(`${file}.copy`).equals(content)).toBe(true);
    expect((await pictl("backups", "delete", id, "--yes")).code).toBe(0);
    expect(await pictl("backups", "download-cluster", id)).toMatchObject({ stdout: "", code: 5 });
  });

  it("follows events as they happen", async () => {
    const watching = spawn(program, ["events", "--watch"], { env });
    onTestFinished(() => void watching.kill("SIGKILL"));
    let shown = "";
    watching.stdout.on("data", (chunk: Buffer) => {
      shown += chunk.toString();
    });
    let turn = 0;
    await waitFor("an event is shown", async () => {
      turn += 1;
      await pictl("nodes", "update", "pi-a", "--labels", `turn=${turn}`);
      return shown.includes("cluster.node.updated");
    });
    watching.kill("SIGINT");
    await waitFor("it ends", async () => watching.exitCode !== null);
    expect(watching.exitCode).toBe(130);
  });

  it("shows and follows the logs of all nodes, for admins only and without set-up codes", async () => {
    const { code, stdout } = await pictl("logs", "--search", "serving");
    expect(code).toBe(0);
    const serving = [...stdout.matchAll(/ (\S+) {2}INFO {3}peer {2}Serving http/g)].map(([, name]) => name);
    expect(new Set(serving)).toEqual(new Set(["kitchen", "pi-a"]));
    // An unclaimed node logs it on purpose.
    expect(first().log).toContain("setupCode");
    expect((await pictl("logs", "-o", "json", "--limit", "1000")).stdout).not.toMatch(/setupCode|setup#/i);
    expect(await pictl("logs", "kitchen", "--since", "soon")).toMatchObject({
      code: 2,
      stderr: expect.stringContaining("--since must be an age, a day or a time"),
    });
    expect(await pictl("logs", "kitchen", "--source", "k3s")).toMatchObject({
      code: 6,
      stderr: expect.stringContaining("K3s is not installed"),
    });
    const following = spawn(program, ["logs", "kitchen", "-f", "--limit", "1"], {
      env,
    });
    onTestFinished(() => void following.kill("SIGKILL"));
    let shown = "";
    following.stdout.on("data", (chunk: Buffer) => {
      shown += chunk.toString();
    });
    await waitFor("it shows the newest line", () => shown !== "");
    await peers[1]?.kill("SIGKILL");
    // At the address that the login has stored.
    const again = await peers[1]?.again(["--port", new URL(peers[1].url).port]);
    if (again !== undefined) cleanup.peer(again);
    await waitFor("it goes on after a restart", () => shown.includes("Serving http"));
  });

  it("has a command for every API operation that is not browser-only", async () => {
    const { body } = await first().request("/api/v2/openapi.json");
    const { paths } = body as { readonly paths: Readonly<Record<string, Readonly<Record<string, unknown>>>> };
    const offered = Object.entries(paths).flatMap(([path, methods]) =>
      Object.keys(methods).map((method) => `${method.toUpperCase()} ${path}`),
    );
    const known = new Set([
      ...commands.map(({ http }) => `${http?.method} ${http?.path}`),
      // The edge derives the other ways to read and save a resource.
      ...commands
        .filter(({ name }) => resources.some(({ save }) => save === name))
        .flatMap(({ http }) => ["GET", "PUT", "PATCH"].map((method) => `${method} ${http?.path}`)),
      // `pictl apps call` and `pictl apps objects` are written by hand.
      "POST /api/class/{class}/{partition}/invokes/{function}",
      "POST /api/class/{class}/{partition}/objects/{id}/invokes/{function}",
      "GET /api/class/{class}/{partition}/objects",
      "GET /api/class/{class}/{partition}/objects/{id}",
      "PUT /api/class/{class}/{partition}/objects/{id}",
      "DELETE /api/class/{class}/{partition}/objects/{id}",
    ]);
    expect(offered.filter((operation) => !known.has(operation)).toSorted()).toEqual([
      // Cookies, and callers without a login.
      "DELETE /api/v2/session",
      "GET /api/v2/certificates/root",
      "GET /api/v2/clients/{fileName}",
      // pictl follows events over a WebSocket.
      "GET /api/v2/events/stream",
      "GET /api/v2/openapi.json",
      "GET /api/v2/protos",
      "GET /api/v2/protos/{fileName}",
      "GET /api/v2/session",
      "GET /api/v2/terminal-logins/{id}",
      "GET /healthz",
      "GET /metrics",
      "GET /metrics/targets",
      "GET /readyz",
      "GET /root.crt",
      "GET /root.pem",
      "POST /api/v2/recovery",
      "POST /api/v2/session",
      "POST /api/v2/terminal-logins",
    ]);
  });

  const lacksTools = skipWithout(capabilities.oathtool) || skipWithout(capabilities.pseudoTerminal);
  describe.skipIf(lacksTools)("with a second factor", () => {
    it("sets it up, requires it and logs in with it, on one node for each code", async () => {
      const [ines, otto] = [
        await addUser(first(), "ines", ["admin"]),
        await addUser(first(), "otto", ["operator"]),
      ];
      const [here = "", there = ""] = peers.map(({ url }) => url);
      const { apiToken, password } = first().access;
      const kit = json("POST", { password });
      await fetch(`${here}/api/v2/backup-kit`, {
        ...kit,
        headers: { ...kit.headers, ...bearerOf(apiToken) },
      });
      const envOf = (user: typeof ines) => ({
        PICTL_CONFIG: join(cleanup.temporaryDirectory(), "config.json"),
        PICTL_PASSWORD: user.password,
      });
      const [asInes, asOtto] = [envOf(ines), envOf(otto)];
      await pictlWith(asInes, "login", here, "--user", "ines");
      const { recoveryCodes, secret } = await setUpInTerminal(asInes, "account", "second-factor", "enable");
      const loginAt = (url: string, ...flags: string[]) =>
        pictlWith(asInes, "login", url, "--user", "ines", ...flags);
      expect(await loginAt(here)).toMatchObject({ code: 2, stderr: expect.stringContaining("--code") });
      const knows = async () =>
        JSON.stringify((await peers[1]?.request("/api/v2/users"))?.body).includes("secondFactor");
      await waitFor("the other node knows the factor", knows);
      const code = appCode(secret, 1);
      const logins = await Promise.all([here, there].map((url) => loginAt(url, "--code", code)));
      expect(logins.map(({ stderr }) => stderr).toSorted()).toEqual([
        expect.stringMatching(/^Logged in/),
        expect.stringContaining("already been used"),
      ]);

      const requireOfAll = ["security", "second-factor-policy", "set", "everybody"];
      expect((await pictlWith(asInes, ...requireOfAll)).stderr).toContain(
        "pictl account second-factor verify",
      );
      const whenAsked = (shown: string) =>
        shown.includes("or a recovery code") ? recoveryCodes[0] : undefined;
      expect(await answerInTerminal(asInes, requireOfAll, whenAsked)).toContain("required of: everybody");
      onTestFinished(async () => {
        await pictlWith(asInes, "security", "second-factor-policy", "set", "nobody");
      });
      const headers = await logIn(first(), otto);
      await waitFor(
        "otto is restricted",
        async () => (await first().request("/api/v2/nodes", { headers })).status === 403,
      );
      expect((await first().request("/api/v2/session/jwt", { method: "POST", headers })).status).toBe(403);
      const stop = await first().request("/api/v2/pin-stops", { method: "POST", headers });
      expect(stop.status).toBe(200);
      const stops = (stop.body as { mesh: { id: string }[] }).mesh.map((each) => each.id);
      await first().request(`/api/v2/pin-stops?stops=${stops.join(",")}`, { method: "DELETE" });
      const ofOtto = await setUpInTerminal(asOtto, "login", here, "--user", "otto");
      expect(ofOtto.recoveryCodes).toHaveLength(10);
      expect((await pictlWith(asOtto, "account", "second-factor", "get")).stdout).toContain(
        "Recovery codes left: 10",
      );

      // The trial restore logs in to a copy of the mesh, which requires a second factor too.
      const { id } = (await first().send("POST", "/api/v2/backups", {})).body as BackupView;
      const trial = await waitFor("the backup was tried", async () => {
        const { items } = (await first().request("/api/v2/backups")).body as BackupList;
        return items.find((item) => item.id === id && item.trial.state !== "running")?.trial;
      });
      expect(trial).toMatchObject({ state: "passed", problem: null });
    });
  });

  it("fails over to another node when the one that it logged in to is down", async () => {
    await first().kill("SIGKILL");
    const { code, stdout } = await pictl("get", "nodes", "-o", "name");
    expect({ code, stdout }).toEqual({ code: 0, stdout: "kitchen\npi-a\n" });
  });
});
