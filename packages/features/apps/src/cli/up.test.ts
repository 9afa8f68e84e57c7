import { join } from "node:path";
import { fieldError } from "@pi-controller/schema";
import { describe, expect, it, vi } from "vitest";
import type { AppPlan, NodePlan } from "../contract/index.ts";
import { type FakeCliOptions, fakeCli, folderWith, KITCHEN, PORCH } from "../testing/cli.ts";

const PEM = "-----BEGIN PRIVATE KEY-----\nabc\n-----END PRIVATE KEY-----\n";
const NODE_PLAN: NodePlan = {
  node: KITCHEN,
  services: [
    {
      name: "web",
      change: "add",
      image: "nginx\u001b[2J",
      ports: [{ address: "", published: 8080, target: 80, protocol: "tcp" }],
      volumes: [
        { kind: "volume", source: "data", target: "/data", isReadOnly: false },
        { kind: "host", source: "/srv", target: "/srv", isReadOnly: true },
      ],
      devices: ["/dev/ttyUSB0"],
      rootGrants: ["privileged"],
    },
  ],
  refusals: [],
  remarks: ["It has no restart policy."],
};
const PLAN: AppPlan = {
  name: "wiki",
  isAccepted: true,
  nodes: [NODE_PLAN],
  web: { service: "web", port: 80, scheme: "http" },
  urls: ["https://wiki.local"],
  backup: { keeper: PORCH, target: null, everyHours: 24, keep: 14 },
  needsPassword: true,
  remarks: [],
};
const RUNNING = {
  id: "01JBQ6ZK3V8X2M4N5P7R9S0T1W",
  title: "Deploy wiki",
  state: "running",
  steps: [],
  remarks: [],
  endedAt: null,
  problem: null,
};
const DONE = { ...RUNNING, state: "done", endedAt: "2026-12-24T08:00:00.000Z" };
const agrees = { ask: async () => "y", askSecret: async () => "my password" };

interface Setup extends FakeCliOptions {
  readonly plan?: Partial<AppPlan>;
  readonly exists?: boolean;
  readonly answers?: Parameters<typeof fakeCli>[0];
}

function setUp({ answers, exists = false, plan, ...options }: Setup = {}) {
  let isListed = exists;
  const folder = folderWith("wiki", {
    "compose.yaml": "services:\n  web:\n    image: nginx\n",
    ".env": "PASSWORD=secret",
    "key.pem": `Bag Attributes\n${PEM}`,
  });
  const fake = fakeCli(
    {
      "apps.plan": () => ({ ...PLAN, ...plan }),
      "apps.list": () => ({ items: isListed ? [{ name: "wiki", kind: "compose", urls: PLAN.urls }] : [] }),
      "apps.up": () => {
        isListed = true;
        return DONE;
      },
      ...answers,
    },
    options,
  );
  return { ...fake, folder };
}

describe("pictl apps plan", () => {
  it("shows what each service gets, without escape sequences", async () => {
    const { folder, run, stdout } = setUp();
    expect(await run("plan", folder)).toBe(0);
    expect(stdout()).toBe(`wiki on kitchen:
  web (new)
    Image        nginx [2J
    Ports        8080->80/tcp
    Volumes      data at /data
                 /srv at /srv (read-only)
    Devices      /dev/ttyUSB0
    Grants root  privileged

Address: https://wiki.local (port 80 of web)
Backups: every 24 h to porch, keeping 14

Note: It has no restart policy.
`);
  });

  it("prints JSON for programs", async () => {
    const { folder, run, stdout } = setUp();
    await run("plan", folder, "-o", "json");
    expect(JSON.parse(stdout())).toEqual(PLAN);
  });
});

describe("pictl apps up", () => {
  it("deploys to the node that the user agreed to, and ends with the URL", async () => {
    const { folder, inputOf, run, stdout } = setUp({ terminal: agrees });
    expect(await run("up", folder)).toBe(0);
    expect(inputOf("apps.up")).toMatchObject({
      name: "wiki",
      node: KITCHEN,
      password: "my password",
      composeFiles: ["compose.yaml"],
      files: [{ path: ".env" }, { path: "compose.yaml" }],
    });
    expect(stdout()).toBe("https://wiki.local\n");
  });

  it("leaves an existing app on its node, and asks for no password if its name is certified", async () => {
    const terminal = { ask: vi.fn(agrees.ask), askSecret: vi.fn(agrees.askSecret) };
    const { folder, inputOf, run } = setUp({ terminal, exists: true, plan: { needsPassword: false } });
    await run("up", folder);
    expect(terminal.ask).toHaveBeenCalledWith("Change the existing app wiki? [y/N] ");
    expect(terminal.askSecret).not.toHaveBeenCalled();
    expect(inputOf("apps.up")).not.toHaveProperty("node");
  });

  it("changes nothing if the user declines", async () => {
    const { folder, inputOf, run } = setUp();
    expect(await run("up", folder)).toBe(1);
    expect(inputOf("apps.up")).toBeUndefined();
  });

  it("only plans with --dry-run, even with --yes", async () => {
    const { calls, folder, run } = setUp();
    expect(await run("up", folder, "--dry-run", "--yes")).toBe(0);
    expect(calls.map(({ name }) => name)).toEqual(["apps.plan"]);
  });

  it("exits with 6 for a refused plan", async () => {
    const nodes = [{ ...NODE_PLAN, refusals: [{ cause: "port" as const, message: "Port 8080 is taken." }] }];
    const { folder, inputOf, run, stdout } = setUp({ terminal: agrees, plan: { isAccepted: false, nodes } });
    expect(await run("up", folder)).toBe(6);
    expect(stdout()).toContain("Refused on kitchen: Port 8080 is taken.\n");
    expect(inputOf("apps.up")).toBeUndefined();
  });

  it("needs --yes without a terminal", async () => {
    const { folder, run } = setUp({ terminal: { isInteractive: false } });
    await expect(run("up", folder)).rejects.toThrow("needs --yes");
  });

  it("does not plan with --yes, and mentions the self-signed certificate", async () => {
    const { folder, inputOf, run, stderr } = setUp({ terminal: { isInteractive: false } });
    expect(await run("up", folder, "--yes")).toBe(0);
    expect(inputOf("apps.plan")).toBeUndefined();
    expect(stderr()).toContain("self-signed certificate until you run: pictl apps certify wiki");
  });

  it("takes a script's password from the environment", async () => {
    const { folder, inputOf, run, stderr } = setUp({ env: { PICTL_PASSWORD: "my password" } });
    await run("up", folder, "-y");
    expect(inputOf("apps.up")).toMatchObject({ password: "my password" });
    expect(stderr()).not.toContain("self-signed");
  });

  it("exits with 1 and prints no URL if the operation fails", async () => {
    const failed = { ...DONE, state: "failed", problem: { message: "web is unhealthy", advice: null } };
    const answers = { "apps.up": () => RUNNING, "operations.get": () => failed };
    const { folder, run, stderr, stdout } = setUp({ answers, exists: true });
    expect(await run("up", folder, "-y")).toBe(1);
    expect([stdout(), stderr()]).toEqual(["", "Failed: web is unhealthy\n"]);
  });

  it("sends only the given settings if there is a name and no file", async () => {
    const { inputOf, run } = setUp({ exists: true });
    await run(
      "up",
      "--name",
      "wiki",
      "--backup-every",
      "2d",
      "--web",
      "none",
      "--no-profiles",
      "--no-save-data",
      "-y",
    );
    expect(inputOf("apps.up")).toEqual({
      name: "wiki",
      backup: { everyHours: 48 },
      web: null,
      profiles: [],
      saveData: false,
    });
  });

  it("asks for the files if the name is unknown", async () => {
    const answers = {
      "apps.up": () => Promise.reject(fieldError("Invalid app", "files", "a Compose file is needed")),
    };
    await expect(setUp({ answers }).run("up", "--name", "wiki", "-y")).rejects.toThrow(
      "apps up . --name wiki",
    );
  });

  it("turns its flags into the request", async () => {
    const { folder, inputOf, run } = setUp();
    const pem = join(folder, "key.pem");
    const flags = "-y -l a=b -l c=d --profile x --web https://web:8443 --wait-seconds 60 --keep-file ./.env";
    const backup = "--backup-node porch --backup-target usb --backup-keep 3";
    const domain = ["--domain", "Wiki.example.com", "--certificate", pem, "--key", pem];
    await run("up", "-f", join(folder, "compose.yaml"), ...`${flags} ${backup}`.split(" "), ...domain);
    expect(inputOf("apps.up")).toMatchObject({
      labels: "a=b,c=d",
      profiles: ["x"],
      web: { scheme: "https", service: "web", port: 8443 },
      waitSeconds: 60,
      files: [{ path: "compose.yaml" }],
      keepFiles: [".env"],
      backup: { keeper: PORCH, target: "id of usb", keep: 3 },
      domain: { host: "wiki.example.com", certificate: PEM, key: PEM },
    });
  });

  it.each([
    ["--name My_Wiki", "Try my-wiki"],
    ["--node kitchen --labels a=b", "either --node or --labels"],
    ["--web 80", "--web must be a service and the port"],
    ["--web web:70000", "--web must be a service and the port"],
    ["--domain wiki.example.com", "--domain needs --certificate"],
    ["--key key.pem", "need --domain"],
    ["--backup-every 90m", "--backup-every must be whole hours"],
    ["--backup-keep 0", "--backup-keep must be a whole number from 1 to 365"],
    ["--no-backups --backup-keep 3", "--no-backups cannot be combined"],
    ["--wait-seconds soon", "--wait-seconds must be a whole number from 5 to 3600"],
    ["-o xml", "-o must be one of json, yaml"],
  ])("refuses %s before any request", async (flags, message) => {
    const { calls, folder, run } = setUp();
    await expect(run("up", folder, "-y", ...flags.split(" "))).rejects.toThrow(message);
    expect(calls).toEqual([]);
  });
});

it("pictl apps up asks before it deploys a new app without its existing data", async () => {
  const ask = vi.fn(async () => "n");
  const folder = folderWith("vault", {
    "compose.yaml": "services: { web: { image: vault, volumes: [./data:/data] } }",
    "data/db.sqlite3": "x".repeat(300_000),
  });
  await setUp({ terminal: { ask } }).run("up", folder);
  expect(ask).toHaveBeenCalledWith(expect.stringContaining("Deploy vault without your files in ./data?"));
});
