// `npm run container`: builds images for Docker, Podman and containerd, without needing any of them.
import { statSync } from "node:fs";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { containerImageName, makeContainerImage } from "./container/container-image.ts";
import { writeDeploymentFiles } from "./container/deployment-files.ts";
import { architectures, wantedArchitectures } from "./package/architecture.ts";
import { packagesDirectory } from "./package/debian-package.ts";
import { makePackages } from "./package.ts";
import { repositoryManifest, secondsSince } from "./processes.ts";

const USAGE = `Usage: npm run container -- [--arch ARCHITECTURE]...

Builds a container image for each architecture, in dist/packages, with files for Compose and Kubernetes that run it: see docs/guides/container.md.

  --arch ARCHITECTURE  ${Object.keys(architectures).join(" or ")}; both by default
`;

async function main(): Promise<void> {
  const { values } = parseArgs({
    options: { arch: { type: "string", multiple: true }, help: { type: "boolean" } },
  });
  if (values.help) {
    process.stdout.write(USAGE);
    return;
  }
  const wanted = wantedArchitectures(values.arch);
  const packages = await makePackages(wanted);
  const { version } = repositoryManifest();
  for (const [index, architecture] of wanted.entries()) {
    const startedMs = performance.now();
    const file = join(packagesDirectory, containerImageName(version, architecture));
    await makeContainerImage({ packageFile: packages[index] ?? "", architecture, version, to: file });
    const megabytes = (statSync(file).size / 1_000_000).toFixed(1);
    console.log(
      `Built the image for ${architecture} (${megabytes} MB, ${secondsSince(startedMs)}).\n${file}`,
    );
  }
  writeDeploymentFiles(packagesDirectory, version);
}

await main().catch((error: unknown) => {
  process.stderr.write(`${error instanceof Error ? error.message : String(error)}\n`);
  process.exitCode = 1;
});
