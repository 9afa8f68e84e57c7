// Jobs and apps have flags, files and forms of their own, whose names differ from the API's.
// Features: all
import { relative } from "node:path";
import { jobSpecSchema, submitJob } from "@pi-controller/jobs/contract";
import { describe, expect, it } from "vitest";
import yaml from "yaml";
import { apps, type HomeApp, requestOf } from "../../../../packages/cli/src/home/apps.ts";
import { homeText } from "../../../../packages/cli/src/home/export.ts";
import { jobFlags } from "../../../../packages/features/jobs/src/cli/flags.ts";
import { AWKWARD_TEXTS, type Input, outcomeOf, valueAt } from "./cases.ts";
import { fileWriter, firstRequestOf, NODE, pageFunction, readGenerated, readHomeItem } from "./readers.ts";

const SELECTORS = ["room=garden", "a=b,c=d", "a = b, c"];
const DURATIONS = ["5s", "1,5 min", "5m"];

/** The key in a home file, the values to type, and the page's field if it has one. A `=` in the key starts a one-line form. */
type Row = readonly [key: string, values: readonly string[], pageField?: string];

/** A text is the reason why the flag has no row. */
const JOB_FLAGS: Readonly<Record<keyof typeof jobFlags, Row | string>> = {
  all: "It has no value",
  anywhere: "It has no value",
  shell: "It has no value",
  node: ["placement=nodes,nodes=", [NODE]],
  selector: ["placement=selector,selector=", SELECTORS],
  cluster: ["placement=cluster,cluster=", ["007"]],
  "max-parallel": ["maxParallel", ["1", "256"]],
  script: "It is a path, and tested below",
  "input-file": "It is a path, and tested below",
  "secret-file": "A home file has no secret values",
  secret: "A home file has no secret values",
  image: ["image", ["nas:5000/a@sha256:0", " alpine "]],
  root: ["asRoot", ["yes", "off"]],
  role: ["role", ["viewer "], "role"],
  env: ["env", AWKWARD_TEXTS.map((text) => `A=${text}`)],
  "output-file": ["outputs", ["a.txt", "a.txt, b.txt"]],
  cpu: ["needs.cpuCores", ["0.01", "0,5", "256", "1e1"], "cpuCores"],
  memory: ["needs.memoryBytes", ["4M", "1,5 GiB", "1T"], "memoryMib"],
  arch: ["needs.architecture", ["ARM64"]],
  label: ["needs.labels", SELECTORS, "labels"],
  pin: ["needs.pins", ["0", "gpio 17, BCM4", "17,18"], "pins"],
  device: ["needs.devices", ["I2C1:0x48, spi-0-0"]],
  "device-file": ["needs.deviceFiles", ["/dev/cec0, /dev/hidraw0"]],
  "serial-port": ["needs.serialPorts", ["/dev/ttyUSB0, /dev/ttyUSB1"]],
  name: ["name", ["007", "no", " a "], "name"],
  schedule: ["schedule", ["0 7,19 * * *", "*/5 * * * mon,fri", "@daily"], "cron"],
  "time-zone": ["schedule=@daily,time-zone=", ["europe/berlin"], "timeZone"],
  missed: ["schedule=@daily,missed=", ["Run_Once", "skip"]],
  overlap: ["schedule=@daily,overlap=", ["Queue"]],
  service: ["service", ["no", "yes"]],
  priority: ["priority", ["-100", "100", "+5"]],
  "time-limit": ["timeLimit", [...DURATIONS, "365d"], "timeLimitMinutes"],
  "start-within": ["startWithin", DURATIONS],
  retries: ["retries", ["0", "100", "010"], "retries"],
  "retry-delay": ["retryDelay", [...DURATIONS, "0"]],
  reschedule: ["reschedule", ["no"]],
  lease: ["lease", DURATIONS],
};

const jobCases = Object.entries(JOB_FLAGS).flatMap(([flag, row]) =>
  typeof row === "string" ? [] : row[1].map((value) => ({ flag, key: row[0], pageField: row[2], value })),
);
const storedJob = (request: unknown): Promise<unknown> =>
  outcomeOf(() => jobSpecSchema.strip().parse(request));

describe("a job", () => {
  const base = { name: "a", command: "uptime", schedule: "@daily" };

  it("has a row for each flag", () => {
    expect(Object.keys(JOB_FLAGS).toSorted()).toEqual(Object.keys(jobFlags).toSorted());
  });

  it.each(jobCases)("means the same by $flag $value everywhere", async ({ flag, key, pageField, value }) => {
    const [name = "", prefix = ""] = key.split(/=(.*)/);
    const item = { ...base, [name]: prefix + value };
    const jobFile = Buffer.from(yaml.stringify({ ...base, [flag]: value }));
    const argv = ["run", "-d", "--name=a", "--schedule=@daily", `--${flag}=${value}`, "--", "uptime"];
    const expected = await storedJob(await firstRequestOf(argv));

    expect(await storedJob(await firstRequestOf(["run", "-d", "-f", "-"], jobFile))).toEqual(expected);
    expect(await storedJob(await readHomeItem(yaml.stringify({ jobs: [item] })))).toEqual(expected);
    expect(await storedJob(await readGenerated(submitJob, ["-f", "-"], yaml.stringify(item)))).toEqual(
      expected,
    );
    if (pageField === undefined) return;
    const empty = (await pageFunction("jobs/job-draft.ts", "emptyDraft"))("UTC");
    const draft = { ...empty, ...base, when: "schedule", cron: base.schedule, [pageField]: value };
    expect(await storedJob((await pageFunction("jobs/job-draft.ts", "specOf"))(draft))).toEqual(expected);
  });

  it("keeps every argument of its command", async () => {
    const command = ["echo", ...AWKWARD_TEXTS];

    expect(await firstRequestOf(["run", "-d", "--", ...command])).toMatchObject({ command });
    expect(
      await firstRequestOf(["run", "-d", "-f", "-"], Buffer.from(yaml.stringify({ command }))),
    ).toMatchObject({ command });
    expect(
      await readGenerated(
        submitJob,
        command.map((word) => `--command=${word}`),
      ),
    ).toEqual({ command });
  });

  it.each(["command: echo a,b", "command:\n- echo\n- Pi #2", "script: missing.sh"])(
    "is refused everywhere with %j",
    async (text) => {
      const home = `jobs:\n- name: a\n${text.replaceAll(/^/gm, "  ")}`;

      await expect(firstRequestOf(["run", "-d", "-f", "-"], Buffer.from(text))).rejects.toThrow(
        /command|script/,
      );
      await expect(readGenerated(submitJob, ["-f", "-"], text)).rejects.toThrow(/command|script/);
      await expect(readHomeItem(home)).rejects.toThrow(/command|script/);
    },
  );

  it.each(["backup.sh", "./backup", "a=b/c,d.sh", "my script.sh"])(
    "takes its script from %s beside the file",
    async (name) => {
      const write = fileWriter();
      const script = "echo hello\n";
      const path = relative(".", write(name, script));
      const file = write("job.yaml", `script: ${name}`);

      expect(await firstRequestOf(["run", "-d", "--script", path])).toMatchObject({ script });
      expect(await firstRequestOf(["run", "-d", "-f", file])).toMatchObject({ script });
      expect(await readGenerated(submitJob, ["--script", path])).toEqual({ script });
      expect(await readGenerated(submitJob, ["-f", file])).toEqual({ script });
      expect(await readHomeItem(`jobs:\n- name: a\n  script: ${name}`, file)).toMatchObject({ script });
    },
  );

  it.each(["backup", "./backup", "./missing.sh"])(
    "keeps the script %s if it is a block, as in an export",
    async (script) => {
      const write = fileWriter();
      write("backup", "echo hello");
      const file = write("job.yaml", `script: |-\n  ${script}`);

      expect(await firstRequestOf(["run", "-d", "-f", file])).toMatchObject({ script });
      for (const env of [{}, { BELL: "\u200b\u0007" }])
        expect(await readHomeItem(homeText({ jobs: [{ name: "a", script, env }] }), file)).toMatchObject({
          script,
        });
    },
  );

  it("runs an absolute path in a home file on the node, even if this computer has that file", async () => {
    const script = fileWriter()("backup.sh", "echo hello");

    expect(await readHomeItem(JSON.stringify({ jobs: [{ name: "a", script }] }))).toMatchObject({ script });
  });

  it("finds an input file whose folder has an equals sign", async () => {
    const write = fileWriter();
    write("data/year=1/a.csv", "abc");
    const file = write("job.yaml", "command: ls\ninput-file: data/year=1/a.csv");

    expect(await firstRequestOf(["run", "-d", "-f", file])).toMatchObject({
      inputs: [{ name: "a.csv", bytes: 3 }],
    });
  });

  it("adds up repeated flags and the entries of its file", async () => {
    const write = fileWriter();
    const secrets = ["A", "B"].flatMap((name) => ["--secrets", write(name, `${name}=1`)]);
    const argv = ["-f", "-", "--env=B=1", "--needs.labels=a=1", "--needs.labels=b=1", ...secrets];
    const both = { A: "1", B: "1" };

    expect(await readGenerated(submitJob, argv, "env: { A: 1 }")).toEqual({
      env: both,
      secrets: both,
      needs: { labels: "a=1,b=1" },
    });
  });

  it.each([
    ...AWKWARD_TEXTS.filter((text) => !/ #|\n/.test(text)).map((text) => [text, text] as const),
    ...AWKWARD_TEXTS.filter((text) => !text.includes("\t")).map(
      (text) => [JSON.stringify(text), text] as const,
    ),
    ["'one\ntwo' # comment", "one\ntwo"],
    ["a # comment", "a"],
  ] as (readonly [string, string])[])(
    "reads the secret A=%j alike from a file and in the page",
    async (typed, value) => {
      const text = `# Keys\nexport A=${typed}\nB=2\n`;
      const secrets = { A: value, B: "2" };

      expect(await readGenerated(submitJob, ["--secrets", "-"], text)).toEqual({ secrets });
      expect((await pageFunction("jobs/job-draft.ts", "variablesOf"))("secrets", text)).toEqual(secrets);
    },
  );
});

/** By the key in a home file: the flag, the values to type, and the page's field. A text is the reason why there is no row. */
const APP_KEYS: Readonly<Record<string, Row | string>> = {
  name: ["name", ["007", " a "], "name"],
  compose: "It is a path, and tested below",
  profiles: ["profile", ["aa", "aa,bb", "aa, bb"], "profiles"],
  node: ["node", [NODE]],
  labels: ["labels", SELECTORS, "labels"],
  web: ["web", ["web:1", "https://web:65535", "None"]],
  backups: "Its flag has no value",
  backupNode: ["backup-node", [NODE]],
  backupEveryHours: ["backup-every", ["1h", "30d"], "everyHours"],
  backupKeep: ["backup-keep", ["1", "010"], "keep"],
  waitSeconds: ["wait-seconds", ["30", "5m"], "waitSeconds"],
};

describe("an app", () => {
  const cases = Object.entries(APP_KEYS).flatMap(([key, row]) =>
    typeof row === "string" ? [] : row[1].map((value) => ({ flag: row[0], key, pageField: row[2], value })),
  );

  it("has a row for each key of the home file", () => {
    expect(Object.keys(APP_KEYS).toSorted()).toEqual(Object.keys(apps.schema.shape).toSorted());
  });

  it.each(cases)("means the same by $key $value everywhere", async ({ flag, key, pageField, value }) => {
    const expected = (await outcomeOf(() =>
      firstRequestOf(["apps", "plan", "--name=a", `--${flag}=${value}`]),
    )) as Input;
    const item = await readHomeItem(yaml.stringify({ apps: [{ name: "a", [key]: value }] }));

    expect(requestOf(item as HomeApp)).toEqual(expected);
    if (pageField === undefined) return;
    const project = {
      composeFiles: ["a.yaml"],
      files: [{ path: "a.yaml", content: btoa("a") }],
      secretFiles: [],
      profiles: [],
    };
    const app = { name: "a", labels: "a", web: null, backup: null };
    const draft = (await pageFunction("apps/compose/edit/draft.ts", "draftOf"))(app, project);
    const inPage = await pageFunction("apps/compose/edit/draft.ts", "requestOf");
    expect(inPage({ ...draft, backup: "default", [pageField]: value })).toMatchObject(expected);
  });

  it.each(["wiki", "a,b", "a=b, c"])(
    "takes its files from the folder %s beside the home file",
    async (folder) => {
      const write = fileWriter();
      const compose = write(`${folder}/compose.yaml`, "services: {}");
      const home = write("home.yaml", `apps:\n- name: a\n  compose: ${folder}`);
      const files = valueAt(await firstRequestOf(["apps", "plan", compose]), ["files"]);

      expect(await firstRequestOf(["apply", home])).toMatchObject({ files });
    },
  );
});
