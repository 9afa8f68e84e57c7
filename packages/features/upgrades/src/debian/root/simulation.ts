// A simulated machine has two example updates, one of which asks for a restart.
import { type MachineView, type ProgramResult, succeeded } from "@pi-controller/hosts";
import { BOOT_FOLDER, UPDATE_FOLDER } from "./update-script.ts";

const UPDATED = "/var/lib/dpkg/examples-updated";
const PLAN = `Inst example-library [1.0] (1.1 Example:stable-security [all])
Inst example-tool [1.0] (1.1 Example:stable [all])
`;

/** Leaves the files that the unit's script would. */
export async function runTask({ files }: MachineView): Promise<ProgramResult> {
  const write = (path: string, text: string) => files.write(path, text, 0o644);
  const [id, kind] = ((await files.read(`${UPDATE_FOLDER}/task`)) ?? "").trim().split(" ");
  await write(`${UPDATE_FOLDER}/plan`, PLAN);
  if (kind === "install") {
    if (!(await files.exists(UPDATED))) {
      await write(`${UPDATE_FOLDER}/changes`, PLAN);
      await write("/run/reboot-required", "");
      await write("/run/reboot-required.pkgs", "example-library\n");
      await write(UPDATED, "");
    }
    await write(`${BOOT_FOLDER}/task`, `${id}\n`);
  }
  await write(`${UPDATE_FOLDER}/result`, `${id} done\n`);
  return succeeded();
}

/** `dpkg-query --show`. */
export async function listPackages({ files }: MachineView): Promise<ProgramResult> {
  const version = (await files.exists(UPDATED)) ? "1.1" : "1.0";
  return succeeded(
    ["library", "tool"].map((name) => `example-${name} all install installed ${version}\n`).join(""),
  );
}
