// Features: apps
// What arrives on a node, compared with what the real Compose would mount from the user's folder.
import { execFileSync } from "node:child_process";
import {
  chmodSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { dirname, join, relative } from "node:path";
import { localAccess, type RootAccess } from "@pi-controller/hosts";
import { pick, seededRandom } from "@pi-controller/runtime";
import { describe, expect, it } from "vitest";
import { readDiskProject } from "../../packages/features/apps/src/files/disk-project.ts";
import { stage } from "../../packages/features/apps/src/node/revision-files.ts";
import {
  findMistakes,
  type PlanInput,
  planOnNode,
  readComposeOutput,
} from "../../packages/features/apps/src/plan/index.ts";
import type { AppsClient } from "../../packages/features/apps/src/root/index.ts";
import { stageInput } from "../../packages/features/apps/src/root/inputs.ts";
import { storeRevision, updateProject } from "../../packages/features/apps/src/root/project-files.ts";
import { stageFiles } from "../../packages/features/apps/src/root/staging.ts";
import { runCompose, TEST_APP, TEST_FOLDER } from "../../packages/features/apps/src/testing/compose.ts";
import { temporaryFolder } from "../../packages/features/apps/src/testing/folder-data.ts";
import { IDLE_NODE, webWith } from "../../packages/features/apps/src/testing/plans.ts";
import { capabilities, skipWithout } from "../capabilities.ts";
import { EDITORS, generateProject } from "../support/compose-projects.ts";
import { newestProgramsDirectory } from "../support/newest-programs.ts";

const COMPOSE = process.env.COMPOSE ?? join(newestProgramsDirectory, "docker-compose");
const PROJECTS = Number(process.env.SWEEP ?? 25);

/** A path that ends in a slash is an empty folder. */
function folderWith(
  files: Readonly<Record<string, string>>,
  folder = realpathSync(temporaryFolder()),
): string {
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(`${folder}/${path}.`), { recursive: true });
    if (!path.endsWith("/")) writeFileSync(join(folder, path), text);
  }
  return folder;
}

/** Installs a folder's files as a node does, below `root`. @returns the app's folder there */
async function install(folder: string, root: string, revision = 1): Promise<string> {
  const local = localAccess();
  const moved = (path: string): string =>
    path.replace(/^\/(?:run|var\/lib)\/pi-controller-apps/, `${root}$&`);
  const access: RootAccess = {
    ...local,
    read: () => Promise.resolve("allow-apps: true\n"),
    exists: (path) => (path.startsWith("/etc/") ? Promise.resolve(true) : local.exists(moved(path))),
    remove: (path) => local.remove(moved(path)),
    async run(program, args, options) {
      // Only root's own settings count.
      if (args.at(-1)?.startsWith("/etc/")) return { exitCode: 0, stdout: "0 644", stderr: "" };
      return local.run(
        program,
        args.map((arg) => arg.replace(/(?<=^--reference=).*|^\/.*/, moved)),
        options,
      );
    },
  };
  const helper = { stageAppFiles: (input: unknown) => stageFiles(access, stageInput.parse(input)) };
  const digestOf = (number: number): string => String(number).repeat(64);
  const digest = digestOf(revision);
  await stage(helper as AppsClient, {
    ...(await readDiskProject(folder)),
    profiles: [],
    app: TEST_APP,
    digest,
  });
  await storeRevision(access, TEST_APP, digest);
  await updateProject(access, TEST_APP, digest, revision > 1 ? digestOf(revision - 1) : undefined);
  return moved(TEST_FOLDER);
}

function filesIn(path: string): string[] {
  return statSync(path).isFile() ? [path] : readdirSync(path).flatMap((name) => filesIn(join(path, name)));
}

const describeFile = (path: string): string =>
  `${(statSync(path).mode & 0o777).toString(8)} ${readFileSync(path, "utf8")}`;

/** The mode and content of each file that Compose mounts, with all profiles. It takes every path in Compose's output. */
function mountedFrom(folder: string): Record<string, string> {
  const output = execFileSync(
    COMPOSE,
    ["--project-name=wiki", "--profile=debug", "config", "--format=json"],
    {
      cwd: folder,
      env: { HOME: "/root", PWD: folder },
      encoding: "utf8",
    },
  );
  const paths = (output.match(/(?<=")\/[^"]*/g) ?? []).filter((path) => path.startsWith(`${folder}/`));
  return Object.fromEntries(
    paths.flatMap(filesIn).map((path) => [relative(folder, path), describeFile(path)]),
  );
}

async function planOf(folder: string, options?: Partial<PlanInput>) {
  const { composeFiles, files } = await readDiskProject(folder);
  const resolution = readComposeOutput(runCompose(COMPOSE, composeFiles, files));
  const app = { name: TEST_APP, folder: TEST_FOLDER, composeFiles, files, resolution };
  const { refusals, remarks } = planOnNode({ ...app, node: IDLE_NODE, images: new Map(), ...options }).plan;
  return { refusals: refusals.map(({ message }) => message).join("\n"), remarks: remarks.join("\n") };
}

const mounting = (volume: string, rest = "") => ({ "compose.yaml": webWith(`volumes: ['${volume}']`, rest) });

describe.skipIf(skipWithout(capabilities.newestPrograms))("an app's files", { timeout: 120_000 }, () => {
  it.each(Array.from({ length: PROJECTS }, (_, index) => index))(
    "are those that Compose mounts from project %i",
    async (seed) => {
      const random = seededRandom(seed);
      const { files, parsed } = generateProject(random, seed);
      const folder = folderWith(Object.fromEntries([...files].map(([path, { text }]) => [path, text])));
      for (const [path, { mode }] of files) chmodSync(join(folder, path), mode);
      const mounted = mountedFrom(folder);
      for (const path of parsed) {
        const save = pick(random, Object.values(EDITORS)) ?? String;
        writeFileSync(join(folder, path), save(files.get(path)?.text ?? ""));
      }
      const arrived = await install(folder, realpathSync(temporaryFolder()));
      const paths = filesIn(arrived).map((path) => relative(arrived, path));
      expect(paths.toSorted()).toEqual([...parsed, ...Object.keys(mounted)].toSorted());
      expect(mountedFrom(arrived)).toEqual(mounted);
      expect((await planOf(folder)).refusals).toBe("");
      const sent = (await readDiskProject(folder)).files;
      expect(findMistakes(sent.filter(({ path }) => path.endsWith(".yaml")))).toEqual([]);
    },
  );

  it("stay private even if Compose reads them", async () => {
    const folder = folderWith({ ...mounting("./.env:/a"), ".env": "A=1" });
    chmodSync(join(folder, ".env"), 0o600);
    const arrived = await install(folder, realpathSync(temporaryFolder()));
    expect(describeFile(join(arrived, ".env"))).toBe("600 A=1");
  });

  it("replace a pipe that a container has left in their place", async () => {
    const [folder, root] = [
      folderWith({ ...mounting("./conf:/a"), "conf/a": "x" }),
      realpathSync(temporaryFolder()),
    ];
    const installed = join(await install(folder, root), "conf/a");
    rmSync(installed);
    execFileSync("mkfifo", [installed]);
    await install(folder, root, 2);
    expect(describeFile(installed)).toBe("644 x");
  });

  it.each<[string, Record<string, string>]>([
    ["no-break spaces in .env", { ...mounting("$DIR:/a"), ".env": "\u00a0DIR=\u00a0./b/c" }],
    [
      "a variable that both a project and the one that includes it set",
      {
        "compose.yaml": "include: [{ path: web.yaml, env_file: web.env }]",
        ".env": "DATA=./b",
        "web.yaml": webWith("volumes: ['$CONF:/a']"),
        "web.env": "DATA=./a\nCONF=$DATA/c",
      },
    ],
  ])("are those that Compose mounts despite %s", async (_case, files) => {
    const folder = folderWith({ ...files, "a/c/file": "a", "b/c/file": "b" });
    expect(mountedFrom(await install(folder, realpathSync(temporaryFolder())))).toEqual({
      "b/c/file": "644 b",
    });
  });

  it("are refused with the line of a misspelt restart policy, which Compose accepts", async () => {
    const folder = folderWith({
      "compose.yaml": "services:\n  web:\n    image: a\n    restart: unless-stoped",
    });
    expect((await planOf(folder)).refusals).toContain("compose.yaml, line 4: services.web.restart must be");
  });

  it("do not call a missing file an empty folder", async () => {
    const { refusals, remarks } = await planOf(folderWith(mounting("./app.ini:/app.ini:ro")));
    expect(refusals).toContain("not among the app's files");
    expect(remarks).not.toContain("empty folder");
  });

  it("keep their owner if the user changes, and the plan says so", async () => {
    const asUser = (user: number) =>
      folderWith({ "compose.yaml": webWith(`user: '${user}', volumes: [./d:/data]`) });
    const { composeFiles, files } = await readDiskProject(asUser(1_000));
    const resolution = readComposeOutput(runCompose(COMPOSE, composeFiles, files));
    const { remarks } = await planOf(asUser(1_001), { previous: { composeFiles, files, resolution } });
    expect(remarks).toContain("the data in /data keeps its owner");
  });

  it("get a new mode without losing what the app has written", async () => {
    const [folder, root] = [
      folderWith({ ...mounting("./acme.json:/a"), "acme.json": "" }),
      realpathSync(temporaryFolder()),
    ];
    const installed = join(await install(folder, root), "acme.json");
    writeFileSync(installed, "certificates");
    chmodSync(join(folder, "acme.json"), 0o600);
    await install(folder, root, 2);
    expect(describeFile(installed)).toBe("600 certificates");
  });

  it.each([
    ["whose name looks like a file's", { ...mounting("./acme.sh:/a"), "acme.sh/": "" }],
    [
      "that is a secret",
      { "compose.yaml": webWith("secrets: [s]", "secrets: { s: { file: ./s } }"), "s/": "" },
    ],
    [
      "that a volume is bound to",
      {
        ...mounting("vol:/a", "volumes: { vol: { driver: local, driver_opts: { o: bind, device: ./v } } }"),
        "v/": "",
      },
    ],
  ])("may include an empty folder %s", async (_title, files) => {
    expect((await planOf(folderWith(files))).refusals).toBe("");
  });

  const UNPREDICTED = { ...mounting("./$COMPOSE_PROJECT_NAME/conf:/a"), "wiki/conf/a": "" };

  it.each([
    ["a path that only Compose can work out", UNPREDICTED, "Write it out as ./wiki/conf"],
    ["backslashes", { ...mounting(".\\conf:/a"), "conf/a": "" }, "a Windows path"],
    ["backslashes in .env", { ...mounting("$DIR:/a"), ".env": "DIR=.\\conf\r\n" }, "a Windows path"],
    ["a drive letter", mounting("C:/conf:/a"), "a Windows path"],
    [
      "a device that stays relative",
      mounting("vol:/a", "volumes: { vol: { driver_opts: { o: 'bind,ro', device: ./v } } }"),
      `\${PWD}/v`,
    ],
  ])("are refused for %s", async (_title, files, expected) => {
    expect((await planOf(folderWith(files))).refusals).toContain(expected);
  });

  it("never keep a deployed app from being restored or updated because of such a path", async () => {
    const folder = folderWith(UNPREDICTED);
    expect((await planOf(folder, { isDeployed: true })).refusals).toBe("");
    const update = await planOf(folder, { node: { ...IDLE_NODE, paths: [`${TEST_FOLDER}/wiki/conf`] } });
    expect(update).toEqual({ refusals: "", remarks: expect.stringContaining("files are not sent") });
  });

  it.each(["./conf:/a:ro", `\${DIR:-./conf}:/a`])(
    "are reported as missing for the mount %s",
    async (volume) => {
      expect((await planOf(folderWith(mounting(volume)))).remarks).toContain(
        "./conf starts as an empty folder",
      );
    },
  );

  it.each([
    ["   ports: []", "line 4 is not valid YAML"],
    ["\tports: []", "line 4 has a tab"],
    ["    image: b", "line 4: services.web.image appears twice"],
    ["    prots: []", "line 4: Compose has no setting prots in services.web. Did you mean “ports”?"],
    [
      "    healthcheck:\n      intervall: 3s",
      "line 5: Compose has no setting intervall in services.web.healthcheck",
    ],
    ["    ports: 80", "line 4: services.web.ports must be a list"],
    ["  restart: always", "line 4: services.restart must be indented lines"],
    ["    environment:\n      - A: b", "line 5: services.web.environment"],
    ["    privileged: maybe", "line 4: services.web.privileged: invalid boolean"],
    ["    depends_on: [db]", 'line 2: service "web" depends on undefined service'],
  ])("get the line of the mistake %j", async (lines, expected) => {
    const folder = folderWith({ "compose.yaml": `services:\n  web:\n    image: a\n${lines}\n` });
    expect((await planOf(folder)).refusals).toContain(`compose.yaml, ${expected}`);
  });
});
