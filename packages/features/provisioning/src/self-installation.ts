import { createReadStream } from "node:fs";
import { stat } from "node:fs/promises";
import type { Readable } from "node:stream";
import type { PackageSource } from "@pi-controller/hosts/package";
import { within } from "@pi-controller/procedures";
import type { Clock } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { fillScript, readPackagedScript } from "./install-script.ts";
import type { MeshPort, ProvisioningPorts } from "./ports.ts";
import type { UpgradeCommand } from "./upgrade-command.ts";

export interface SelfInstallationParts extends Pick<ProvisioningPorts, "page"> {
  readonly packages: Pick<PackageSource, "find">;
  readonly mesh: Pick<MeshPort, "isGoodToken">;
  readonly upgradeCommand: Pick<UpgradeCommand, "accepts">;
  readonly clock: Clock;
}

/** Installed by the Debian package. */
const SCRIPT = "/usr/lib/pi-controller/install.sh";
/** A Pi builds its own package in half a minute. After a timeout, the script asks again. */
const PACKED_WITHIN_MS = 60_000;

/**
 * Serves the script and package with which a new machine installs itself. A join token suffices, since that grants membership
 * anyway. With the token of the `UpgradeCommand`, the script upgrades a node instead.
 */
export class SelfInstallation {
  readonly #parts: SelfInstallationParts;
  readonly #scriptFile: string;

  constructor(parts: SelfInstallationParts, scriptFile: string = SCRIPT) {
    this.#parts = parts;
    this.#scriptFile = scriptFile;
  }

  /**
   * @returns the install script, filled in with this node and the token
   * @throws MeshError UNAUTHENTICATED, FAILED_PRECONDITION
   */
  async script(token: string): Promise<string> {
    this.#check(token);
    const { packages, page, upgradeCommand } = this.#parts;
    const script = await readPackagedScript(this.#scriptFile);
    const { url, publicKey } = page();
    // Start building the package, which the script fetches next. That request reports any error.
    packages.find(process.arch === "arm64" ? "arm64" : "amd64").catch(() => undefined);
    const purpose = upgradeCommand.accepts(token) && { member_upgrades: "yes" };
    return fillScript(script, { member: url, member_key: publicKey, member_token: token, ...purpose });
  }

  /** @throws MeshError as `script`; UNAVAILABLE while the package is being built */
  async package(
    token: string,
    architecture: "arm64" | "amd64",
  ): Promise<{ readonly size: number; readonly content: Readable }> {
    this.#check(token);
    const { clock, packages } = this.#parts;
    const { path } = await within(clock, PACKED_WITHIN_MS, "Packing", packages.find(architecture));
    const { size } = await stat(path);
    return { size, content: createReadStream(path) };
  }

  #check(token: string): void {
    const { mesh, upgradeCommand } = this.#parts;
    if (mesh.isGoodToken(token) || upgradeCommand.accepts(token)) return;
    throw new MeshError("UNAUTHENTICATED", "The join token is unknown, used up, expired or revoked");
  }
}
