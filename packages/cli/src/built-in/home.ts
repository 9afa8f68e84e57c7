import { contracts } from "@pi-controller/catalog/contracts";
import { type CustomCommand, contextFlag, readArguments, readText, UsageError } from "@pi-controller/cli-kit";

/** More than other files, because it holds the scripts of all jobs. */
export const MAX_HOME_FILE_BYTES = 4 * 1024 ** 2;

const applyFlags = {
  file: { value: "FILE", short: "f", help: "The YAML or JSON file; - for standard input" },
  "dry-run": { help: "Check the file and show the plan, but change nothing" },
  prune: { help: "Also delete what is missing from the file's sections" },
  yes: { short: "y", help: "Delete without asking" },
  context: contextFlag,
} as const;

export const applyCommand: CustomCommand = {
  summary: "Create and update devices, rules, jobs, apps and more from a file",
  description: "It checks the whole file before it changes anything, and asks before it deletes anything.",
  flags: applyFlags,
  example: "-f home.yaml --dry-run",
  async run(args, { env, terminal, withMesh }) {
    const { values, words } = readArguments(args, applyFlags);
    const [path, another] = values.file === undefined ? words : [values.file, ...words];
    if (path === undefined) throw new UsageError("No file given. Use -f FILE, or -f - for standard input");
    if (another !== undefined) throw new UsageError("apply takes one file");
    const source = {
      name: path === "-" ? "standard input" : path,
      text: await readText(path, terminal, MAX_HOME_FILE_BYTES),
    };
    const { "dry-run": dryRun = false, prune = false, yes = false } = values;
    const { applyHome } = await import("../home/apply.ts");
    return withMesh(
      values.context,
      (mesh) => {
        const listAlertChannels = () => mesh.call(contracts.alerts.listChannels, {});
        return applyHome({ env, listAlertChannels, mesh, terminal }, source, { dryRun, prune, yes });
      },
      {
        keepAlive: true,
      },
    );
  },
};

const exportFlags = { context: contextFlag } as const;

export const exportCommand: CustomCommand = {
  summary: "Print the mesh's configuration as a file for pictl apply",
  description:
    "It has all that you may see, from devices and rules to settings and users, but no secrets.\nJobs are schedules and services, with the names of their secrets but not the values.\nOf apps it has the settings; pictl apps files saves their files.",
  flags: exportFlags,
  example: "> home.yaml",
  async run(args, { terminal, withMesh }) {
    const { values } = readArguments(args, exportFlags, 0);
    const { exportHome } = await import("../home/export.ts");
    const note = (text: string): void => terminal.note(text);
    terminal.print(await withMesh(values.context, (mesh) => exportHome(mesh, note), { keepAlive: true }));
  },
};
