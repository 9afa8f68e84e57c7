import type { RootAccess } from "@pi-controller/hosts";
import { expect, it } from "vitest";
import { removeStrayContainers } from "./containers.ts";
import { placesOf } from "./places.ts";
import { CRUN, PODMAN } from "./podman.ts";

it("removes only the containers of runs that are over, and repeats a removal that fails", async () => {
  const [going, ended, lost] = [placesOf("going"), placesOf("ended"), placesOf("lost")];
  const existing = [PODMAN, CRUN, going.unitFile, ended.unitFile, `${ended.state}/exit`];
  const stdout = ["bystander", going.container, ended.container, lost.container].join("\n");
  const removals: string[] = [];
  const access: Pick<RootAccess, "exists" | "run"> = {
    exists: async (path) => existing.includes(path),
    async run(_program, args) {
      if (args.includes("rm")) removals.push(args.at(-1) ?? "");
      return { exitCode: removals.length === 1 ? 125 : 0, stdout, stderr: "" };
    },
  };
  await removeStrayContainers(access as RootAccess);
  expect(removals).toEqual([ended, ended, lost].map(({ container }) => `--filter=name=^${container}$`));
});
