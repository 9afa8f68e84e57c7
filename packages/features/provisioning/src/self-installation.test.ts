import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { MeshError } from "@pi-controller/schema";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { SelfInstallation } from "./self-installation.ts";

const TOKEN = "picjoin_good";
const UPGRADE_TOKEN = "picjoin_upgrade";
const page = { url: "https://10.0.0.1:8080", publicKey: "sha256//AAAA" };

describe("SelfInstallation", () => {
  let directory: string;
  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), "pi-controller-self-installation-"));
    writeFileSync(
      join(directory, "install.sh"),
      "#!/bin/sh\nmember=\nmember_key=\nmember_token=\nmember_upgrades=\n",
    );
    writeFileSync(join(directory, "peer.deb"), "a package");
  });
  afterEach(() => rmSync(directory, { recursive: true }));

  const installation = (find = async () => ({ path: join(directory, "peer.deb"), sha256: "" })) => {
    const clock = new VirtualClock();
    const mesh = { isGoodToken: (token: string) => token === TOKEN };
    const upgradeCommand = { accepts: (token: string) => token === UPGRADE_TOKEN };
    const parts = { packages: { find }, mesh, upgradeCommand, page: () => page, clock };
    return { clock, installation: new SelfInstallation(parts, join(directory, "install.sh")) };
  };

  it("serves the customized script and the package for a valid join token", async () => {
    const { installation: made } = installation();
    expect(await made.script(TOKEN)).toBe(
      `#!/bin/sh\nmember='${page.url}'\nmember_key='${page.publicKey}'\nmember_token='${TOKEN}'\nmember_upgrades=\n`,
    );
    const { size, content } = await made.package(TOKEN, "arm64");
    expect([size, await text(content)]).toEqual([9, "a package"]);
  });

  it("serves a script that upgrades for the token of the upgrade command", async () => {
    expect(await installation().installation.script(UPGRADE_TOKEN)).toContain("member_upgrades='yes'");
  });

  it("serves nothing without a valid join token", async () => {
    const { installation: made } = installation(() => {
      throw new Error("it looked for a package");
    });
    const refusal = { code: "UNAUTHENTICATED" };
    await expect(made.script("picjoin_other")).rejects.toMatchObject(refusal);
    await expect(made.package("picjoin_other", "arm64")).rejects.toMatchObject(refusal);
  });

  it("returns UNAVAILABLE if the package takes too long to build", async () => {
    const { clock, installation: made } = installation(() => new Promise(() => {}));
    const refused = expect(made.package(TOKEN, "arm64")).rejects.toMatchObject({ code: "UNAVAILABLE" });
    await clock.advance(60_000);
    await refused;
  });

  it("reports an error on a node without the script, such as a source checkout", async () => {
    rmSync(join(directory, "install.sh"));
    const refused = installation().installation.script(TOKEN);
    await expect(refused).rejects.toBeInstanceOf(MeshError);
    await expect(refused).rejects.toMatchObject({ code: "FAILED_PRECONDITION" });
  });
});
