import { pinsDirectoryName } from "../runner/run-spec.ts";

/** In RAM. */
export const LIVE_DIRECTORY = "/run/pi-controller-jobs";
export const STATE_DIRECTORY = "/var/lib/pi-controller-jobs";
/** The parent of the directories that outlast runs. Only root and the peer can list it. */
export const JOB_DIRECTORIES = "/var/lib/pi-controller-job-directories";
/** The only one of these that the peer's sandbox lets it write to. */
export const PINS_DIRECTORY = "/run/pi-controller-pins";
export const SETTINGS_FILE = "/etc/pi-controller/jobs.yaml";
export const SUPERVISOR = "/usr/lib/pi-controller/job-supervisor.pl";
export const PEER_GROUP = "pi-controller";
/** Prefix of unit and container names. */
export const NAME_PREFIX = "pi-controller-job-";

/** Has no dashes, which would make it a child of other slices. */
export const SLICE = "pi_controller_jobs.slice";

/** The name of the spare sandbox's directories. It is not a valid run id. */
export const SPARE = "_spare";

/** Everything on the machine that is named after one run. */
export interface RunPlaces {
  readonly unit: string;
  /** Has the name of the unit instead, if that began as a spare sandbox. */
  readonly unitNameFile: string;
  /** Exists for as long as systemd knows the unit. See systemd.unit(5). */
  readonly unitFile: string;
  readonly container: string;
  readonly live: string;
  readonly state: string;
  /** Keeps everybody but the peer away from `pinSockets`. */
  readonly pins: string;
  readonly pinSockets: string;
}

export function placesOf(id: string): RunPlaces {
  const pins = `${PINS_DIRECTORY}/${pinsDirectoryName(id)}`;
  const unit = `${NAME_PREFIX}${id}.service`;
  return {
    unit,
    unitNameFile: `${LIVE_DIRECTORY}/${id}/unit`,
    unitFile: unitFileOf(unit),
    container: `${NAME_PREFIX}${id}`,
    live: `${LIVE_DIRECTORY}/${id}`,
    state: `${STATE_DIRECTORY}/${id}`,
    pins,
    pinSockets: `${pins}/sockets`,
  };
}

export function unitFileOf(unit: string): string {
  return `/run/systemd/transient/${unit}`;
}

export function jobDirectoryOf(key: string): string {
  return `${JOB_DIRECTORIES}/${key}`;
}

export function supervisorCommand(
  action: "run" | "wait" | "recover",
  { live, state }: RunPlaces,
): readonly string[] {
  return ["/usr/bin/perl", SUPERVISOR, action, live, state];
}
