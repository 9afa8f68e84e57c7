import type { RootAccess } from "@pi-controller/hosts";
import { expect, it } from "vitest";
import type { FirewallRules } from "../contract/rules.ts";
import { changeFirewall, firewallState, keepFirewall, tryFirewall } from "./firewall.ts";
import { firewallText } from "./nft-rules.ts";

const RULES: FirewallRules = {
  settings: { ports: ["443/tcp"], nodePorts: false },
  openings: [{ what: "SSH", protocol: "tcp", ports: [22, 22], from: null }],
  pods: [],
};

/** A fake machine with in-memory files, whose programs succeed unless they are listed in `broken`. */
function machine() {
  const files = new Map<string, string>();
  /** Command lines and paths that fail. */
  const broken = new Set<string>();
  const access: Pick<RootAccess, "run" | "read" | "exists" | "write" | "remove"> = {
    async run(program, args) {
      const [from = "", to = ""] = args;
      const content = files.get(from);
      if (program === "mv" && content !== undefined) {
        files.delete(from);
        files.set(to, content);
      }
      return { exitCode: broken.has(`${program} ${from}`) ? 1 : 0, stdout: "", stderr: "" };
    },
    read: async (path) => files.get(path),
    exists: async (path) => files.has(path),
    async write(path, text) {
      if (broken.has(path)) throw new Error("The power is gone");
      files.set(path, text);
    },
    async remove(path) {
      for (const file of files.keys()) if (file === path || file.startsWith(`${path}/`)) files.delete(file);
    },
  };
  return { access: access as RootAccess, broken };
}

it("completes an interrupted confirmation, and allows a new trial meanwhile", async () => {
  const { access, broken } = machine();
  const kept = "/var/lib/pi-controller-firewall/rules.json";
  await tryFirewall(access, { id: "1", rules: RULES, withinMs: 60_000 });
  broken.add(kept);
  await expect(keepFirewall(access, "1")).rejects.toThrow("The power is gone");
  expect(await firewallState(access)).toEqual({ kept: null, trying: "1" });
  await tryFirewall(access, { id: "2", rules: RULES, withinMs: 60_000 });
  await expect(keepFirewall(access, "2")).rejects.toThrow("The power is gone");
  broken.delete(kept);
  await keepFirewall(access, "2");
  expect(await firewallState(access)).toEqual({ kept: RULES, trying: null });
});

it("filters Docker's ports with an earlier release's rules only after a new trial", async () => {
  const { access } = machine();
  const kept = "/var/lib/pi-controller-firewall/rules";
  const changed = { ...RULES, pods: ["10.42.0.0/16"] };
  await access.write(`${kept}.json`, JSON.stringify(RULES), 0o644);
  await access.write(`${kept}.nft`, firewallText(RULES, { filtersDocker: false }), 0o644);
  await changeFirewall(access, changed);
  expect(await access.read(`${kept}.nft`)).not.toContain("hook forward");
  await tryFirewall(access, { id: "1", rules: RULES, withinMs: 60_000 });
  expect(await access.read("/run/pi-controller-firewall/before.nft")).not.toContain("hook forward");
  await keepFirewall(access, "1");
  await changeFirewall(access, changed);
  expect(await access.read(`${kept}.nft`)).toContain("hook forward");
});

it("says that an earlier release's rules leave Docker open, from Docker's start until a new trial is confirmed", async () => {
  const { access } = machine();
  const kept = "/var/lib/pi-controller-firewall/rules";
  const isOpen = async () => (await firewallState(access)).leavesDockerOpen;
  await access.write(`${kept}.json`, JSON.stringify(RULES), 0o644);
  await access.write(`${kept}.nft`, firewallText(RULES, { filtersDocker: false }), 0o644);
  expect(await isOpen()).toBeUndefined();
  await access.write("/sys/class/net/docker0/ifindex", "3\n", 0o444);
  await tryFirewall(access, { id: "1", rules: RULES, withinMs: 60_000 });
  expect(await isOpen()).toBe(true);
  await keepFirewall(access, "1");
  expect(await isOpen()).toBeUndefined();
});

it("does not start a trial if the rollback timer cannot be started", async () => {
  const { access, broken } = machine();
  broken.add("systemctl start");
  const trial = { id: "1", rules: RULES, withinMs: 60_000 };
  await expect(tryFirewall(access, trial)).rejects.toMatchObject({ code: "INTERNAL" });
  expect(await firewallState(access)).toEqual({ kept: null, trying: null });
  broken.clear();
  await tryFirewall(access, trial);
  expect((await firewallState(access)).trying).toBe("1");
});
