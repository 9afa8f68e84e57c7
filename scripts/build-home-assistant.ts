// `npm run home-assistant`: installs Python from conda-forge and Home Assistant from PyPI into the build cache, unless they are there.
import { dirname, join } from "node:path";
import {
  CONDA_PACKAGES,
  homeAssistantPrefix,
  homeAssistantRequirements,
} from "../test/support/home-assistant-build.ts";
import { buildOnce } from "./build-once.ts";

await buildOnce({
  what: "Home Assistant installation",
  directory: dirname(homeAssistantPrefix),
  result: homeAssistantPrefix,
  programs: { micromamba: "micromamba (from conda-forge)" },
  build: async (directory, succeed) => {
    const prefix = join(directory, "python");
    await succeed(directory, [
      ...["micromamba", "create", "--yes", "--quiet", "--prefix", prefix, "--channel", "conda-forge"],
      ...CONDA_PACKAGES,
    ]);
    // Every package is pinned, so nothing has to be resolved.
    await succeed(directory, [
      ...[join(prefix, "bin/uv"), "pip", "install", "--quiet", "--no-deps", "--no-cache"],
      ...["--python", join(prefix, "bin/python"), "--requirements", homeAssistantRequirements],
    ]);
    return prefix;
  },
});
