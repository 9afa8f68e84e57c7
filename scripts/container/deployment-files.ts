import { globSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { repositoryRoot } from "../processes.ts";

const CHART = "packaging/kubernetes/chart";

/** Writes `compose.yaml`, `kubernetes.yaml` and the Helm chart to a directory, all naming the image of this version. */
export function writeDeploymentFiles(directory: string, version: string): void {
  const copy = (from: string, to: string): void => {
    const target = join(directory, to);
    const text = readFileSync(join(repositoryRoot, from), "utf8")
      .replaceAll("pi-controller:latest", `pi-controller:${version}`)
      .replace(/^version: 0\.0\.0$/m, `version: ${version}`);
    mkdirSync(dirname(target), { recursive: true });
    writeFileSync(target, text);
  };
  copy("packaging/container/compose.yaml", "compose.yaml");
  copy("packaging/kubernetes/pi-controller.yaml", "kubernetes.yaml");
  // `definitions` is a symbolic link, which `**` does not follow.
  const files = globSync(["**/*.{yaml,txt}", "definitions/*.yaml"], { cwd: join(repositoryRoot, CHART) });
  for (const file of files) copy(join(CHART, file), join("chart", file));
}
