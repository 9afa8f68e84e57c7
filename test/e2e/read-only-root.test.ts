// Features: machine, upgrades
import { execFileSync } from "node:child_process";
import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import {
  UPDATE_FOLDER,
  UPDATE_SCRIPT,
} from "../../packages/features/upgrades/src/debian/root/update-script.ts";
import { SYSTEM_SCRIPT } from "../../packages/features/upgrades/src/root/upgrade-system.ts";
import { capabilities, skipWithout } from "../capabilities.ts";
import { cardOffsets, makeCardImage } from "../support/card-image.ts";
import { debianSystem } from "../support/machines/system.ts";
import { Cleanup } from "../support/peer-process.ts";
import { ProtectedCard } from "../support/protected-card.ts";
import { makeTrialPackage } from "../support/trial-package.ts";
import { TwoSystems } from "../support/two-systems.ts";

const CARD_MEBIBYTES = 2_800;
const MEBIBYTE_SECTORS = 2_048;
/** Where its partitions end. */
const END_SECTORS = cardOffsets.root / 512 + CARD_MEBIBYTES * MEBIBYTE_SECTORS;
const TOOL = fileURLToPath(
  new URL("../../packaging/files/usr/lib/pi-controller/second-system.sh", import.meta.url),
);
const cleanup = new Cleanup();
afterAll(() => cleanup.run());

/** What is mounted at some places, as `ext4 ro`. */
const SHOW_MOUNTS = `
  for place in / /usr /etc /var /var/lib/dpkg; do
    device=$(findmnt --noheadings --output SOURCE $place)
    options=$(findmnt --noheadings --output FSTYPE,FS-OPTIONS $place | cut -d, -f1 | tr -s ' ')
    echo "$place \${device#/dev/loop*p} $options"
  done
`;

describe.skipIf(
  skipWithout(capabilities.machines) ||
    skipWithout(capabilities.images) ||
    skipWithout(capabilities.partitions) ||
    skipWithout(capabilities.loopDisks),
)("a card with a read-only system partition", () => {
  let directory: string;
  let fresh: string;
  let card: ProtectedCard;

  beforeAll(async () => {
    directory = cleanup.temporaryDirectory("pi-controller-protected-");
    const system = join(directory, "system");
    execFileSync("cp", ["--archive", await debianSystem(["dosfstools"]), system]);
    ProtectedCard.prepare(system);
    const editor = "usr/lib/pi-controller/boot-levels.sh";
    execFileSync("install", ["-D", join(TOOL, "../boot-levels.sh"), join(system, editor)]);
    // These are a quarter of its size, and half of its files.
    for (const unused of ["doc", "locale", "man", "zoneinfo"]) {
      rmSync(join(system, "usr/share", unused), { recursive: true });
    }
    writeFileSync(
      join(system, "etc/fstab"),
      "/dev/p2 / ext4 noatime 0 1\n/dev/p1 /boot/firmware vfat defaults 0 2\n",
    );
    mkdirSync(join(system, "boot/firmware"));
    // Raspberry Pi OS has a swap file here.
    writeFileSync(join(system, "var/swap"), "swap");
    // Nothing is loaded from elsewhere.
    rmSync(join(system, "etc/apt/sources.list"), { force: true });
    const list = "deb [trusted=yes] file:/srv/packages ./\n";
    writeFileSync(join(system, "etc/apt/sources.list.d/trial.list"), list);
    fresh = join(directory, "fresh.img");
    makeCardImage(fresh, system, { rootMebibytes: CARD_MEBIBYTES });
    card = another("card");
  });

  /** The card as it was before its first start. */
  const another = (name: string) => {
    mkdirSync(join(directory, name));
    const image = join(directory, name, "card.img");
    execFileSync("cp", ["--sparse=always", fresh, image]);
    return new ProtectedCard(image);
  };
  it("gets a data partition for persistent data at first boot", () => {
    const first = card.start(`${SHOW_MOUNTS}
        cat /etc/fstab
        touch /etc/kept /var/lib/kept /home/kept /forgotten
        touch /usr/changed 2>/dev/null || echo "/usr cannot be written"
      `);
    expect(first).toEqual({
      problem: undefined,
      output: [
        ...["/ root overlay rw", "/usr 2[/usr] ext4 ro", "/etc 3[/etc] ext4 rw", "/var 3[/var] ext4 rw"],
        ...["/var/lib/dpkg 2[/var/lib/dpkg] ext4 ro", "#/dev/p2 / ext4 noatime 0 1"],
        ...["/dev/p1 /boot/firmware vfat defaults 0 2", "/usr cannot be written", ""],
      ].join("\n"),
    });
    const second = card.start("ls -d /etc/kept /var/lib/kept /home/kept /forgotten 2>/dev/null");
    expect(second).toEqual({ problem: undefined, output: "/etc/kept\n/home/kept\n/var/lib/kept\n" });
  });

  it("keeps no copy of the swap file, and configures initramfs-tools for a root without a block device", () => {
    const { output } = card.start(
      "ls /var/swap /.pi-controller/system/var/swap 2>/dev/null; cat /etc/initramfs-tools/conf.d/*",
    );
    expect(output).toBe("MODULES=most\nFSTYPE=ext4\n");
  });

  it("installs packages on the system partition", () => {
    const { output } = card.start("dpkg --install /run/trial.deb && touch /usr/changed", {
      "trial.deb": makeTrialPackage(directory).package,
    });
    expect(output).toContain("Setting up trial");
    const listed = "ls /usr/share/trial /etc/trial.conf; dpkg-query --show trial";
    expect(card.start(`${listed}; touch /usr/changed`).output).toMatch(
      /^\/etc\/trial.conf\n\n\/usr\/share\/trial:\nprogram\ntrial\t1\ntouch: .*Read-only file system\n$/,
    );
  });

  it("installs Debian's updates on the system partition", () => {
    const made = makeTrialPackage(directory, "1.1");
    const script = join(directory, "update.sh");
    writeFileSync(script, UPDATE_SCRIPT);
    const { output } = card.start(
      `mkdir -p /srv/packages ${UPDATE_FOLDER}; cp /run/trial.deb /run/Packages /srv/packages/
        cd ${UPDATE_FOLDER}; cp /run/update.sh .
        for kind in download install; do echo "$kind $kind" > task; sh update.sh > /dev/null 2>&1; cat result; done`,
      { "trial.deb": made.package, Packages: made.list, "update.sh": script },
    );
    expect(output).toBe("download done\ninstall done\n");
    expect(card.start("dpkg-query --show trial").output).toBe("trial\t1.1\n");
  });

  it("can be made writable again without losing data", () => {
    card.start("touch /.pi-controller/data/writable");
    const { output } = card.start(
      `${SHOW_MOUNTS} ls /etc/kept; touch /usr/changed; rm /.pi-controller/data/writable`,
    );
    expect(output).toMatch(/^\/ 2 ext4 rw\n\/usr  \n\/etc 3\[\/etc\] ext4 rw\n/);
    expect(output).toMatch(/\/etc\/kept\n$/);
    const again = card.start(
      `${SHOW_MOUNTS} blkid --probe --match-tag PART_ENTRY_TYPE --output value "$(blkid --label pi-data)"`,
    );
    expect(again.output).toContain("/ root overlay rw");
    // This identifies the partition while it is damaged.
    expect(again.output).toMatch(/^0x83$/m);
  });

  it("boots without protection and warns when its data partition is damaged", () => {
    execFileSync("sfdisk", ["--quiet", "--part-type", card.image, "3", "83"]);
    const start = Number(
      execFileSync("sfdisk", ["--dump", card.image], { encoding: "utf8" }).match(/3 : start= *(\d+)/)?.[1],
    );
    execFileSync(
      "dd",
      [
        "if=/dev/zero",
        `of=${card.image}`,
        "bs=512",
        `seek=${start}`,
        `count=${300 * MEBIBYTE_SECTORS}`,
        "conv=notrunc",
      ],
      { stdio: "pipe" },
    );
    const { output, problem } = card.start(`${SHOW_MOUNTS} ls /etc/kept`);
    expect(problem).toContain("the data partition is damaged");
    expect(output).toMatch(/^\/ 2 ext4 rw\n/);
  });

  /** A card with an extra, user-created partition. */
  const withPartition = (type: string) => {
    const made = another(`with-${type}`);
    execFileSync("truncate", ["--size=+400M", made.image]);
    const input = `start=${END_SECTORS}, type=${type}\n`;
    execFileSync("sfdisk", ["--quiet", "--append", made.image], { input, stdio: "pipe" });
    return made;
  };

  it("resumes creating the data partition after a power cut", () => {
    expect(withPartition("da").start(SHOW_MOUNTS).output).toContain("/etc 3[/etc] ext4 rw\n");
  });

  it("is left unchanged if there is no room for the data partition, or a foreign one exists", () => {
    const full = another("full");
    full.start(
      "mount -o remount,rw /.pi-controller/system; fallocate --length 1000M /.pi-controller/system/ballast",
    );
    execFileSync("sfdisk", ["--quiet", "--delete", full.image, "3"], { stdio: "pipe" });
    for (const [started, problem] of [
      [full.start(SHOW_MOUNTS), "too small, or too full"],
      [withPartition("83").start(SHOW_MOUNTS), "data partition is damaged"],
    ] as const) {
      expect(started).toEqual({
        output: expect.stringMatching(/^\/ 2 ext4 rw\n/),
        problem: expect.stringContaining(problem),
      });
    }
  });

  it("has only one drive called bootfs after it has made room for a second system", () => {
    const made = another("labels");
    TwoSystems.request(made);
    const { output } = made.start(`
      system=$(findmnt --noheadings --output SOURCE /.pi-controller/system)
      for boot in 1 3; do fatlabel "\${system%p*}p$boot"; done`);
    expect(output).toMatch(/^bootfs\nSECOND-SYS\n$/i);
  });

  describe("with a second system", () => {
    const FOLDER = "/var/lib/pi-controller-system-upgrade";
    let pi: TwoSystems;

    /** Starts an upgrade to that version, and runs it until the machine reboots or the upgrade ends. */
    const upgrade = (version: string, configure = "", { before = "", meanwhile = "" } = {}) => {
      const made = makeTrialPackage(directory, version, configure);
      const script = join(directory, "upgrade.sh");
      writeFileSync(script, SYSTEM_SCRIPT);
      return pi.start(
        `mkdir -p /srv/packages ${FOLDER}; cp /run/trial.deb /run/Packages /srv/packages/
          cd ${FOLDER}; rm -f *; cp /run/*.sh .
          echo 60 > limit; echo > release; echo installing > state
          set -- $(sh ./second-system.sh numbers); echo $1 > from; echo $2 > to
          system=$(findmnt --noheadings --output SOURCE /.pi-controller/system)
          if [ $1 = 2 ]; then boot=1; else boot=3; fi
          mount "\${system%p*}p$boot" /boot/firmware
          ${before}
          sh ./upgrade.sh & echo $! > /srv/upgrade; wait
          ${meanwhile}
          [ "$(cat state)" != ready ] || { touch go; sh ./upgrade.sh; }`,
        { "trial.deb": made.package, Packages: made.list, "upgrade.sh": script, "second-system.sh": TOOL },
      );
    };
    /** What the unit runs at boot. */
    const GO_ON = `sh ${FOLDER}/upgrade.sh > /dev/null 2>&1`;
    const SHOW = `cat /etc/trial.conf /etc/mine ${FOLDER}/state; dpkg-query --show trial`;

    beforeAll(() => {
      pi = new TwoSystems(another("two"));
    });

    it("rolls back to the previous system when the peer fails on the new one", () => {
      pi.start("dpkg --install /run/trial.deb; echo old > /etc/mine", {
        "trial.deb": makeTrialPackage(directory).package,
      });
      // Simulates a power cut that interrupts the upgrade, as long as /srv/upgrade exists.
      const powerCut = `if [ -e /srv/upgrade ]; then kill -9 "$(cat /srv/upgrade)"; exec sleep infinity; fi`;
      expect(upgrade("2", powerCut)).toMatchObject({ system: 2, restart: undefined });
      const made = pi.start(`rm /srv/upgrade; ${GO_ON}; touch ${FOLDER}/go; ${GO_ON}; ${SHOW}`);
      expect(made).toMatchObject({
        system: 2,
        restart: "0 tryboot",
        output: "1\nold\nrestarting\ntrial\t1\n",
      });
      const tried = pi.start(`echo new > /etc/mine; echo 1 > ${FOLDER}/limit; ${GO_ON}; ${SHOW}`);
      expect(tried).toMatchObject({ system: 5, restart: "plain", output: "2\nnew\nreturning\ntrial\t2\n" });
      const back = pi.start(`${GO_ON}; ${SHOW}; cat ${FOLDER}/reason`);
      expect(back).toMatchObject({ system: 2, restart: undefined });
      expect(back.output).toMatch(
        /^1\nold\nreturned\ntrial\t1\nIt was not back in the mesh within 1 seconds\n$/,
      );
    });

    it("keeps a new system whose peer works, and falls back to it when the next one does not boot", () => {
      const setBootLevel = (line: string) =>
        `printf '%s\\n' "# Begin of Pi-Controller's boot levels" ${line} > /boot/firmware/config.txt`;
      const before = setBootLevel("gpio=17=op,dl");
      const meanwhile = `echo newer > /etc/mine; echo own > /etc/trial.conf; ${setBootLevel("gpio=17=op,dh")}`;
      // As packages with kernels do it.
      const kernel = "echo root=/dev/wrong > /boot/firmware/cmdline.txt";
      expect(upgrade("3", kernel, { before, meanwhile }).restart).toBe("0 tryboot");
      const tried = pi.start(`touch ${FOLDER}/works; ${GO_ON}; ${SHOW}; cut -d ' ' -f 1,2 /etc/fstab`);
      expect(tried).toMatchObject({ system: 5, restart: undefined });
      expect(tried.output).toBe(
        "own\nnewer\nkept\ntrial\t3\n#/dev/p2 /\nPARTUUID=00000000-03 /boot/firmware\nPARTUUID=00000000-01 /boot/card\n",
      );
      // The firmware may read it at any time.
      const first = `mkdir /run/first; mount "\${system%p*}p1" /run/first; exec 4< /run/first/bootcode.bin`;
      const firmware = "echo second > /boot/firmware/bootcode.bin; rm /usr/sbin/init";
      const both = "cat - /run/first/bootcode.bin <&4; grep ^gpio /boot/firmware/config.txt";
      const made = upgrade("4", firmware, { before: first, meanwhile: both });
      expect(made).toMatchObject({ system: 5, restart: "0 tryboot" });
      expect(made.output).toMatch(/^first\nsecond\ngpio=17=op,dh\n/m);
      expect(() => pi.start("")).toThrow("init");
      const back = pi.start(`${GO_ON}; ${SHOW}; cat ${FOLDER}/reason`);
      expect(back.output).toMatch(/^own\nnewer\nreturned\ntrial\t3\nThe new system did not start/);
    });

    it("explains why it cannot be upgraded, and cleans up after the attempt", () => {
      const attempt = (release: string) =>
        `echo installing > state; echo ${release} > release; sh ./upgrade.sh > /run/log 2>&1; cat state; paste -s -d ' ' reason; ls /.pi-controller/data/next`;
      const { output } = pi.start(`
        cd ${FOLDER}
        ${attempt("buster")}
        ${attempt("forky")}
        fallocate --length "$(($(stat --file-system --format '%f * %S' /srv) - 300000000))" /srv/ballast
        ${attempt("")}
        rm /srv/ballast
        /usr/lib/pi-controller-read-only-root/init --write
        sed -i '/^Package: trial$/a Depends: missing' /var/lib/dpkg/status
        ${attempt("")}
      `);
      const reasons = [
        /^Debian buster is older than /,
        /^The packages were upgraded, but to Debian /,
        /^The data partition has \d+ MB of free space, and the upgrade needs \d+$/,
        /^apt cannot upgrade the packages .*trial : Depends: missing/,
      ];
      const gone = "ls: cannot access '/.pi-controller/data/next': No such file or directory";
      const expected = reasons.flatMap((reason) => ["returned", expect.stringMatching(reason), gone]);
      expect(output.trim().split("\n")).toEqual(expected);
    });
  });
});
