import { spawnSync } from "node:child_process";

const INSIDE = "RECORDER_IS_ISOLATED";

/** The network is one that RFC 5737 reserves for documentation, and is connected to nothing. */
const SET_UP = `
hostname recorder
mount -t tmpfs tmpfs /run
cat /proc/sys/kernel/random/uuid > /run/boot-id
mount --bind /run/boot-id /proc/sys/kernel/random/boot_id
ip link add eth0 type veth peer name cable
ip address add 198.51.100.2/24 dev eth0
for link in lo eth0 cable; do ip link set "$link" up; done
exec "$@"
`;

/**
 * Runs this program again with its own host name, boot id and network, so that recordings hold none of the machine's.
 * Needs root. Returns only in that second run; the first one exits with its code.
 */
export function isolate(): void {
  if (process.env[INSIDE] !== undefined) return;
  const args = ["--uts", "--mount", "--net", "sh", "-ec", SET_UP, "sh", ...process.argv];
  const { status } = spawnSync("unshare", args, { stdio: "inherit", env: { ...process.env, [INSIDE]: "1" } });
  process.exit(status ?? 1);
}
