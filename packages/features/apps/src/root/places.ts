// Where apps are on a node. Names that start with a dot cannot collide with an app's.

/** Only root can enter it. */
export const APPS_FOLDER = "/var/lib/pi-controller-apps";
/** Has a file for each image that was fetched for an app. */
export const IMAGES_FOLDER = `${APPS_FOLDER}/.images`;
/** Where a keeper stores repositories that have no backup target. */
export const BACKUPS_FOLDER = "/var/lib/pi-controller-app-backups";
/** Work in progress for the backups of apps in clusters. */
export const CLUSTER_DATA_FOLDER = `${APPS_FOLDER}/.clusters`;
/** In RAM, so every boot empties it. */
export const LIVE_FOLDER = "/run/pi-controller-apps";
export const STAGING_FOLDER = `${LIVE_FOLDER}/staged`;
export const TASKS_FOLDER = `${LIVE_FOLDER}/tasks`;
/** What registries last said about each image. */
export const LOOK_UPS_FOLDER = `${LIVE_FOLDER}/look-ups`;
/** Its age tells when a backup last tried to update the package lists. */
export const LISTS_UPDATED_FILE = `${LIVE_FOLDER}/lists-updated`;
export const LOCKS_FOLDER = `${LIVE_FOLDER}/locks`;
export const BOOT_SERVICE = "pi-controller-apps-boot.service";
export const BOOT_TIMER = "pi-controller-apps-boot.timer";

/** The command line of `program.ts`. */
export const APPS_PROGRAM: readonly string[] = [
  ...["/usr/lib/pi-controller/node", "--max-semi-space-size=1", "--v8-pool-size=1"],
  "/usr/lib/pi-controller/apps.mjs",
];

export { APP_LABEL } from "@pi-controller/hosts";
/** A container's image as the Compose file names it, before it was pinned. */
export const IMAGE_LABEL = "io.pi-controller.image";

export interface AppPlaces {
  readonly folder: string;
  /** The folder that relative mounts refer to. Containers may write to it, so nothing in it is trusted. */
  readonly project: string;
  readonly revisions: string;
  readonly kept: string;
  readonly mode: string;
  readonly installation: string;
  /** The installation of a removed app, which tells what the user has changed when the app comes back. */
  readonly lastInstallation: string;
  readonly override: string;
  /** A second override, which exists only if hooks have images of their own. */
  readonly hookOverride: string;
  /** The override with which the owner can run the app without us. */
  readonly plainOverride: string;
  /** A folder that exists only while the app may run. */
  readonly gate: string;
  /** The symbolic link to `gate` that containers mount. */
  readonly gateLink: string;
  /** Holds the overrides of `apps run`. */
  readonly commands: string;
  /** The gate of those containers, which may also start while the app is stopped. */
  readonly commandGate: string;
}

export function placesOf(app: string): AppPlaces {
  const folder = `${APPS_FOLDER}/${app}`;
  return {
    folder,
    project: `${folder}/project`,
    revisions: `${folder}/revisions`,
    kept: `${folder}/kept`,
    mode: `${folder}/mode.json`,
    installation: `${folder}/installation.json`,
    lastInstallation: `${folder}/last-installation.json`,
    override: `${folder}/override.json`,
    hookOverride: `${folder}/hook-override.yaml`,
    plainOverride: `${folder}/plain.json`,
    gate: `${LIVE_FOLDER}/gates/${app}`,
    gateLink: `${folder}/gate`,
    commands: `${LIVE_FOLDER}/commands/${app}`,
    commandGate: `${LIVE_FOLDER}/commands/${app}/gate`,
  };
}

/** Exists while an app's data is being replaced, and so is incomplete. */
export function activationFile(appFolder: string): string {
  return `${appFolder}/activation.json`;
}

/** The files of an installed revision, as the user sent them. */
export function revisionFolder(app: string, digest: string): string {
  return `${placesOf(app).revisions}/${digest}`;
}

/** The files of a revision that is only planned. */
export function stagingFolder(app: string, digest: string): string {
  return `${STAGING_FOLDER}/${app}.${digest}`;
}

export interface TaskPlaces {
  readonly unit: string;
  /** Only root can enter it. */
  readonly folder: string;
  /** May contain secrets, and is deleted as soon as the task has read it. */
  readonly input: string;
  readonly progress: string;
  readonly outcome: string;
  /** Exists once the task has ended in any way. systemd may keep a killed unit for as long as it believes that a process is left. */
  readonly ended: string;
  /** Has the number of the attempt, from the second on. Each has a unit of its own. */
  readonly attempt: string;
}

export function taskPlacesOf(id: string, attempt = 1): TaskPlaces {
  const folder = `${TASKS_FOLDER}/${id}`;
  return {
    unit: `pi-controller-app-task-${id}${attempt === 1 ? "" : `-${attempt}`}.service`,
    folder,
    input: `${folder}/input.json`,
    progress: `${folder}/progress`,
    outcome: `${folder}/outcome.json`,
    ended: `${folder}/ended`,
    attempt: `${folder}/attempt`,
  };
}
