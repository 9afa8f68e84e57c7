import { chmod, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { type Logger, type Service, type Unsubscribe } from "@pi-controller/runtime";

/** Below /run, where systemd has a directory for the peer. Gone when it does not run. */
export const RUNTIME_DIRECTORY = "/run/pi-controller";
/** For `pi-controller status`: root and members of the group may read it. */
export const SETUP_CODE_FILE = "setup-code";
/** The package has the console and the login message show this file as long as it is there. */
const NOTICE_FILE = "notice";

export interface SetupFilesComponents {
  readonly logger: Logger;
  /** Called when this machine's addresses change. @returns what ends that */
  readonly observeAddresses: (listener: () => void) => () => void;
}

export interface SetupFilesOptions {
  readonly directory: string;
  /** As `XXXXX-XXXXX-XXXXX-XXXXX`. */
  readonly setupCode: string;
  /** Where another machine opens the set-up page, the best first. */
  readonly urls: () => readonly string[];
}

/** Tells anyone at the machine, with or without a login, how to set the node up while it waits for that. */
export function setupFiles(
  { logger, observeAddresses }: SetupFilesComponents,
  { directory, setupCode, urls }: SetupFilesOptions,
): Service {
  let unsubscribe: Unsubscribe | undefined;
  const write = async (name: string, text: string) => {
    try {
      const path = join(directory, name);
      await writeFile(path, text, { mode: 0o600 });
      // For the group, whatever the service's umask is.
      await chmod(path, 0o640);
    } catch (error) {
      logger.warn({ name, error }, "Cannot show the set-up instructions on the console");
    }
  };
  const tell = () => write(NOTICE_FILE, noticeOf(setupCode, urls()));
  return {
    name: "setup-files",
    async start() {
      await write(SETUP_CODE_FILE, `${setupCode}\n`);
      await tell();
      unsubscribe = observeAddresses(() => void tell());
    },
    async stop() {
      unsubscribe?.();
      for (const name of [SETUP_CODE_FILE, NOTICE_FILE]) await rm(join(directory, name), { force: true });
    },
  };
}

/** A few lines for a console; nothing in them is a backslash, which agetty would interpret. */
function noticeOf(setupCode: string, urls: readonly string[]): string {
  const [first = "no network yet", ...others] = urls;
  const lines = [
    "Pi-Controller is ready to be set up.",
    `  Open         ${first}`,
    ...others.slice(0, 2).map((url) => `  or           ${url}`),
    `  Set-up code  ${setupCode}`,
  ];
  return `${lines.join("\n")}\n\n`;
}
