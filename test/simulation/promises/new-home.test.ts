// A script's first commands, with pictl and the whole peer. Stricter exit codes must not fail a home that has no values yet.
import { randomUUID } from "node:crypto";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { testTerminal } from "@pi-controller/cli-kit/testing";
import { MINUTE_MS } from "@pi-controller/schema";
import { afterAll, beforeAll, expect, it } from "vitest";
import { run } from "../../../packages/cli/src/run.ts";
import { askAt, createAccess } from "../../../scripts/mesh-setup.ts";
import { type FoundedMesh, foundMesh } from "./bad-days/founding.ts";
import { Home } from "./bad-days/home.ts";
import { RealIo } from "./bad-days/real-io.ts";

const io = new RealIo();
const directory = mkdtempSync(join(tmpdir(), "new-home-"));
const AIR = "devices create air --node pi-a --kind sensor --source api --unit °C";
let mesh: FoundedMesh;
let home: Home;

beforeAll(() => io.install());
afterAll(() => {
  io.restore();
  rmSync(directory, { recursive: true, force: true });
});

function inNewHome(story: () => Promise<void>): () => Promise<void> {
  return async () => {
    mesh ??= await foundMesh(io, directory, 1);
    home = new Home(io, mesh, { canFill: false });
    return home.run(story);
  };
}

/** @returns its output and messages */
async function pictl(line: string, exitCode = 0): Promise<string> {
  const { notes, printed, terminal } = testTerminal({ isInteractive: false });
  const env = {
    PICTL_URL: home.first.url,
    PICTL_TOKEN: mesh.token,
    PICTL_CONFIG: join(directory, "config.json"),
  };
  const code = await home.slowly(run(line.split(" "), { env, terminal }));
  expect.soft(code, `${line}: ${notes.join("")}`).toBe(exitCode);
  return [...printed, ...notes].join("");
}

function file(content: object): string {
  const path = join(directory, "input.json");
  writeFileSync(path, JSON.stringify(content));
  return path;
}

it(
  "devices and rules are set up successfully before any value has arrived",
  inNewHome(async () => {
    await pictl(AIR);
    await pictl("devices create heater --node pi-a --kind switch --gpio 17");
    await pictl(
      "devices create heating --node pi-a --kind thermostat --sensor air --output heater --target 20",
    );
    await pictl("devices set heating 21");
    await pictl(
      "devices create blind --node pi-a --kind cover --open-gpio 23 --close-gpio 24 --travel-seconds 10",
    );
    await pictl("devices create load --node pi-a --kind sensor --source command --command nproc");
    await pictl("devices delete load --yes");
    const rule = { name: "hot", while: { device: "air", above: 30 }, block: ["heater"] };
    await pictl(`rules create --file ${file(rule)}`);
    await pictl("rules disable hot");
    await pictl("rules enable hot");
    const devices = [{ name: "pond", node: "pi-a", kind: "sensor", source: "api" }];
    await pictl(`apply ${file({ devices, rules: [{ ...rule, while: { device: "pond", above: 30 } }] })}`);
    await pictl("status");
  }),
);

it(
  "days with a UTC offset bear their own date",
  inNewHome(async () => {
    await pictl(AIR);
    await pictl("devices report air value=20");
    await home.wait(2 * MINUTE_MS);
    const today = new Date(home.clock.now()).toISOString().slice(0, 10);
    const line = "history device air --range week --step 1d --utc-offset 10";
    expect(await pictl(line)).toMatch(new RegExp(`${today} 00:00.*UTC\\+10`, "s"));
    expect(await pictl(`${line} -o csv`)).toContain(`${today}T00:00:00+10:00`);
  }),
);

it(
  "a report URL outlasts its creator's access, but ends for good after a theft",
  inNewHome(async () => {
    const { first, password } = home;
    await pictl(AIR);
    const newPassword = randomUUID();
    const user = { name: "olga", roles: ["operator"], newPassword, password };
    const { id } = await home.send<{ id: string }>("POST users", user);
    const { apiToken } = await home.slowly(
      createAccess(askAt(first.url), { userName: "olga", password: newPassword }),
    );
    const { url } = await first.send<{ url: string }>("POST devices/air/report-url", {}, apiToken);
    // Some weather stations append their fields without a question mark.
    const report = (): Promise<Response> =>
      home.slowly(fetch(`${first.url}${new URL(url).pathname}&PASSKEY=AB&value=7`));
    expect((await report()).status).toBe(200);
    const update = (change: object) => home.send(`PATCH users/${id}`, { ...change, password });
    await update({ disabled: true });
    expect((await report()).status).toBe(200);
    await update({ disabled: true, stolen: true });
    expect((await report()).status).toBe(401);
    await update({ newPassword: randomUUID() });
    await update({ disabled: false });
    expect((await report()).status).toBe(401);
    expect(await pictl("devices url-status air")).toContain("no longer works");
  }),
);
