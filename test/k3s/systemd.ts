import { execFile } from "node:child_process";

/** Tells systemd that a unit of `Type=notify` is ready. Node cannot write to the datagram socket itself. */
export function notifyReady(): void {
  if (!process.env.NOTIFY_SOCKET) return;
  // Run as root, it sends on behalf of its parent, the only process that K3s' unit accepts notifications from.
  execFile("systemd-notify", ["READY=1"], { timeout: 30_000 }, () => {});
}
