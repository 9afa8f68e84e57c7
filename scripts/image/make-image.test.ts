import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
} from "node:fs";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { Ajv } from "ajv";
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from "vitest";
import { LOGIN_CLAIM_FILE } from "../../packages/core/hosts/src/actions/machine-login.ts";
import { readCardSettings } from "../../peer/src/card/card-settings.ts";
import { capabilities, skipWithout } from "../../test/capabilities.ts";
import {
  type CardImageOptions,
  cardOffsets,
  makeCardImage,
  writeTinySystem,
} from "../../test/support/card-image.ts";
import { Ext4Partition, FatPartition } from "./file-systems.ts";
import { makeImage } from "./make-image.ts";
import { writePublicImage } from "./public-image.ts";

const PROGRAM = Buffer.alloc(3_000_000, "a program");
const CONTROL = `Package: pi-controller
Version: 1
Architecture: arm64
Maintainer: nobody
Description: a trial
`;
const UNIT = "/etc/systemd/system/pi-controller-install.service";
const NOTICE = "/etc/issue.d/pi-controller-install.issue";
const CLOUD_INIT = "usr/lib/python3/dist-packages/cloudinit/config";
/** The path of doc/json-schema/os-list-schema.json in a checkout of Raspberry Pi Imager. */
const IMAGER_SCHEMA = process.env.IMAGER_SCHEMA;

describe.skipIf(skipWithout(capabilities.images))("makeImage", () => {
  let packageDirectory: string;
  let packageFile: string;
  let directory: string;
  let from: string;
  let to: string;
  beforeAll(() => {
    packageDirectory = mkdtempSync(join(tmpdir(), "pi-controller-trial-"));
    packageFile = join(packageDirectory, "peer.deb");
    const files = join(packageDirectory, "files");
    for (const folder of ["DEBIAN", "usr/lib/peer"]) mkdirSync(join(files, folder), { recursive: true });
    writeFileSync(join(files, "DEBIAN/control"), CONTROL);
    writeFileSync(join(files, "DEBIAN/preinst"), "#!/bin/sh\n", { mode: 0o755 });
    writeFileSync(join(files, "DEBIAN/conffiles"), "/usr/lib/peer/settings\n");
    writeFileSync(join(files, "usr/lib/peer/settings"), "");
    writeFileSync(join(files, "usr/lib/peer/program"), PROGRAM, { mode: 0o755 });
    symlinkSync("program", join(files, "usr/lib/peer/link"));
    execFileSync("dpkg-deb", ["--build", "-Znone", files, packageFile], { stdio: "pipe" });
  });
  afterAll(() => rmSync(packageDirectory, { recursive: true }));
  beforeEach(async () => {
    directory = await mkdtemp(join(tmpdir(), "make image ? @@ "));
    [from, to] = [join(directory, "raspios.img"), join(directory, "new.img")];
  });
  afterEach(() => rm(directory, { recursive: true, force: true }));

  const card = (
    system: Parameters<typeof writeTinySystem>[1] = {},
    options: Partial<CardImageOptions> = {},
  ) =>
    makeCardImage(from, writeTinySystem(join(directory, "system"), system), {
      rootMebibytes: 48,
      ...options,
    });
  const cardWith = async (files: Readonly<Record<string, string>>, bootFiles: typeof files = {}) => {
    for (const [path, text] of Object.entries(files)) {
      mkdirSync(dirname(join(directory, "system", path)), { recursive: true });
      writeFileSync(join(directory, "system", path), text);
    }
    card();
    const boot = new FatPartition(from, cardOffsets.boot);
    for (const [name, text] of Object.entries(bootFiles)) await boot.write(name, text);
  };
  const make = () =>
    makeImage({
      from,
      to,
      packageFile,
      architecture: "arm64",
      bootFiles: { "setup-code.txt": "ABCDE\r\n" },
    });
  const expectRefused = async (message: RegExp) => {
    const before = readdirSync(directory);
    await expect(make()).rejects.toThrow(message);
    expect(readdirSync(directory)).toEqual(before);
  };

  it("adds the package, its install unit and the boot files without growing the image", async () => {
    card();
    const before = readFileSync(from);
    expect(await make()).toBe("systemd");
    const system = new Ext4Partition(to, cardOffsets.root);
    expect((await system.read("/usr/lib/peer/program"))?.equals(PROGRAM)).toBe(true);
    const list = (path: string) =>
      execFileSync("debugfs", ["-R", `ls -l ${path}`, `new.img?offset=${cardOffsets.root}`], {
        cwd: directory,
        stdio: "pipe",
        env: { PATH: "/usr/sbin:/usr/bin:/sbin" },
      }).toString();
    const listed = list("/usr/lib/peer");
    expect(listed).toMatch(/100755 \(1\) +0 +0 +3000000 .* program\n/);
    expect(listed).toMatch(/120777 .* link\n/);
    // So dpkg has only to configure it.
    expect(listed).toContain(" settings.dpkg-new\n");
    expect(String(await system.read("/var/lib/dpkg/status"))).toMatch(
      /^Package: dpkg\n[^]*\n\nPackage: pi-controller\nStatus: install ok unpacked\n/,
    );
    expect(String(await system.read("/var/lib/dpkg/info/pi-controller.list"))).toContain(
      "/usr/lib/peer/link\n",
    );
    expect(String(await system.read(UNIT))).toContain("dpkg --configure --pending");
    expect(await system.has(LOGIN_CLAIM_FILE)).toBe(false);
    expect(String(await system.read(NOTICE))).toContain("is being installed");
    const enabled = list(UNIT.replace(/[^/]*$/, "multi-user.target.wants"));
    expect(enabled).toMatch(/120777.*pi-controller-install\.service/);
    expect(enabled).toMatch(/120777.*pi-controller-skip-user-dialog\.service/);
    const boot = new FatPartition(to, cardOffsets.boot);
    expect(String(await boot.read("setup-code.txt"))).toBe("ABCDE\r\n");
    expect(String(await boot.read("cmdline.txt"))).toBe("console=tty1 rootwait cgroup_enable=memory\n");
    await system.check();
    expect(statSync(to).size).toBe(before.length);
    expect(readFileSync(from).equals(before)).toBe(true);
    expect(readdirSync(directory).sort()).toEqual(["new.img", "raspios.img", "system"]);
  });

  it("accepts an xz-compressed image, and rejects a truncated one", async () => {
    card();
    execFileSync("xz", ["-0", from]);
    from += ".xz";
    await make();
    const program = await new Ext4Partition(to, cardOffsets.root).read("/usr/lib/peer/program");
    expect(program?.equals(PROGRAM)).toBe(true);
    await rm(to);
    truncateSync(from, statSync(from).size - 1_000);
    await expectRefused(/cannot be unpacked, download it again/);
  });

  it("detects that the image uses cloud-init for Imager's settings", async () => {
    card();
    await new FatPartition(from, cardOffsets.boot).write("user-data", "#cloud-config\n");
    expect(await make()).toBe("cloudinit-rpi");
  });

  it.each([
    ["cloudinit", `${CLOUD_INIT}/cc_users_groups.py`],
    ["cloudinit-rpi", `${CLOUD_INIT}/cc_raspberry_pi.py`],
    ["rpi-preseed", "usr/lib/rpi-preseed/rpi-preseed"],
  ])("chooses Imager's format %s for a system with %s", async (format, path) => {
    await cardWith({ [path]: "" }, { "user-data": "#cloud-config\n" });
    expect(await make()).toBe(format);
  });

  it("rejects a truncated image, and a file that is not an image", async () => {
    card();
    truncateSync(from, statSync(from).size - 1);
    await expectRefused(/is truncated/);
    writeFileSync(from, "a page of the download's server");
    await expectRefused(/not a Raspberry Pi OS image: it has no partition table/);
  });

  it.each([
    [[0x0c, 0x83, 0x83], /it has 3 partitions/],
    [[0x83, 0x83], /types are 0x83 and 0x83/],
    [[0xee], /GPT/],
  ])("rejects the partition types %j", async (types, message) => {
    card({}, { types });
    await expectRefused(message);
  });

  it("rejects a wrong architecture, an old release and an image without free space", async () => {
    card({ architecture: "amd64" });
    await expectRefused(/expected the 64-bit image/);
    card({ release: "11" });
    await expectRefused(/release 11: expected Raspberry Pi OS 12 or later/);
    card({}, { rootMebibytes: 16 });
    await expectRefused(/not have enough free space: \d+ MB are free, 20 MB are needed/);
  });

  it("refuses to overwrite a file, or to add the package twice", async () => {
    card();
    await make();
    await expectRefused(/new\.img already exists/);
    [from, to] = [to, join(directory, "newer.img")];
    await expectRefused(/already contains Pi-Controller/);
  });

  describe("for the public", () => {
    const publish = () =>
      writePublicImage(join(directory, "release"), {
        from,
        packageFile,
        architecture: "arm64",
        address: "https://example.org/releases/",
        compression: 0,
      });
    const released = (name: string) => readFileSync(join(directory, "release", name));
    const sha256 = (bytes: Buffer) => createHash("sha256").update(bytes).digest("hex");
    /** What pi-gen leaves in the places where a booted system has secrets. */
    const neverBooted = () =>
      cardWith(
        {
          "etc/machine-id": "uninitialized\n",
          "etc/shadow":
            "root:*:20000:0:99999:7:::\nsystemd-network:!*:20000::::::\npi:!:20000:0:99999:7:::\n",
          "etc/ssh/sshd_config": "",
          "home/pi/.bashrc": "",
        },
        { "user-data": "#cloud-config\n#users:\n#  passwd: $5$example\n" },
      );

    it("writes a compressed image without a set-up code, and a list that describes it", async () => {
      await neverBooted();
      const { image, list } = await publish();
      expect(readdirSync(join(directory, "release")).sort()).toEqual(["icon.png", list, image]);
      const unpacked = execFileSync("xz", ["--decompress"], { input: released(image), maxBuffer: 2 ** 28 });
      expect(JSON.parse(String(released(list)))).toMatchObject({
        os_list: [
          {
            name: "Pi-Controller 1",
            url: "https://example.org/releases/pi-controller_1_arm64.img.xz",
            icon: "https://example.org/releases/icon.png",
            extract_size: unpacked.length,
            extract_sha256: sha256(unpacked),
            image_download_size: released(image).length,
            image_download_sha256: sha256(released(image)),
            init_format: "cloudinit-rpi",
          },
        ],
      });
      writeFileSync(to, unpacked);
      expect(await new Ext4Partition(to, cardOffsets.root).has(LOGIN_CLAIM_FILE)).toBe(true);
      const settings = await new FatPartition(to, cardOffsets.boot).read("pi-controller.yaml");
      expect(String(settings)).toContain("#setup-code: ...");
      const reading = readCardSettings(settings ?? Buffer.alloc(0));
      expect([reading.problems, Object.values(reading.settings).filter(Boolean)]).toEqual([[], []]);
    });

    it.runIf(IMAGER_SCHEMA)("writes a list that passes Imager's own schema", async () => {
      await neverBooted();
      const { list } = await publish();
      const schema = JSON.parse(readFileSync(IMAGER_SCHEMA ?? "", "utf8")) as object;
      const validate = new Ajv({ strict: false }).compile(schema);
      validate(JSON.parse(String(released(list))));
      expect(validate.errors).toBeNull();
    });

    it("refuses a system that has secrets, and names each without its value", async () => {
      const secrets = {
        "etc/machine-id": `${"5e".repeat(16)}\n`,
        "etc/shadow": "root:*:20000::::::\npi:$y$j9T$salt$secret:20000::::::\n",
        "etc/ssh/ssh_host_ed25519_key": "secret",
        "etc/NetworkManager/system-connections/home.nmconnection": "secret",
        "etc/netplan/50-home.yaml": "network:\n  wifis:\n    password: secret\n",
        "home/pi/.ssh/authorized_keys": "secret",
        "var/lib/pi-controller/setup-code": "secret",
        "var/lib/systemd/random-seed": "secret",
      };
      const settings = { "userconf.txt": "pi:secret", "user-data": "user:\n  passwd: secret\n" };
      await cardWith(secrets, settings);
      const message = await publish().then(() => "published", String);
      for (const place of Object.keys({ ...secrets, ...settings })) expect(message).toContain(place);
      expect(message).not.toMatch(/secret|5e5e/);
      expect(readdirSync(join(directory, "release"))).toEqual([]);
    });
  });
});
