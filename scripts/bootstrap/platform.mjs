const CONTAINER = `Run the command in this repository's dev container. Install Docker, and VS Code with its Dev Containers
    extension, and choose "Dev Containers: Clone Repository in Container Volume".`;
const WSL = `Or use WSL: run "wsl --install -d Debian", and in Debian "sudo apt update && sudo apt install git npm".
    Clone the repository again in there, and run the command in that clone.`;
const ON_A_PI = `To set up a Pi, you need nothing on this computer: run ./install on the Pi (docs/first-pi.md).`;

function advice(system, ways) {
  const lines = ways.map((way) => `  - ${way}`);
  return [`Pi-Controller needs 64-bit Linux, and this is ${system}.`, "", ...lines].join("\n");
}

/**
 * Explains how to run the project on a system that cannot run it directly.
 *
 * @param {{ platform: string, arch: string }} system as in `process`
 * @returns {string | undefined} undefined for a supported system
 */
export function unsupportedPlatform({ platform, arch }) {
  if (platform === "win32") return advice("Windows", [CONTAINER, WSL, ON_A_PI]);
  if (platform !== "linux") return advice(platform === "darwin" ? "macOS" : platform, [CONTAINER, ON_A_PI]);
  if (arch === "x64" || arch === "arm64") return undefined;
  return advice(`Linux for ${arch}`, [
    "Use x64 or arm64. On a Pi, write the 64-bit Raspberry Pi OS to the card.",
  ]);
}
