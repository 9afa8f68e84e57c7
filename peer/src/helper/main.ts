// The root helper. systemd starts it when the peer connects to its socket, and it exits after some idle time.

import { createServer } from "node:net";
import { localAccess } from "@pi-controller/hosts";
import { HelperServer } from "@pi-controller/hosts/helper-server";
import { allowSlowLinks } from "@pi-controller/runtime/slow-links";
import { allowList } from "./allow-list.ts";

const IDLE_MS = 30_000;
/** The first socket that systemd hands over (sd_listen_fds(3)). */
const SYSTEMD_SOCKET = 3;

if (process.env.LISTEN_FDS !== "1") {
  process.stderr.write("This program must be started by systemd, through pi-controller-helper.socket\n");
  process.exit(2);
}

allowSlowLinks();
let idle: NodeJS.Timeout | undefined;
const waitForMore = () => {
  clearTimeout(idle);
  // A peer that connects at that moment waits in systemd's socket for the next start.
  idle = setTimeout(() => helper.isIdle && process.exit(0), IDLE_MS);
};
const server = createServer();
const helper = new HelperServer({
  allowList,
  access: localAccess,
  // systemd reads the level from the beginning of the line (sd-daemon(3)).
  journal: (line) => process.stderr.write(`<6>${line}\n`),
  onIdle: waitForMore,
});
helper.serve(server);
server.listen({ fd: SYSTEMD_SOCKET });
waitForMore();
