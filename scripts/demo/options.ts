import { parseArgs } from "node:util";
import { DEMO_PINS } from "./pins.ts";

const HELP = `Starts a mesh of peers with simulated boards on this machine, and prints how to log in.

Usage: npm start -- [flags]

  --peers COUNT         number of peers, 1 to 30 (default 3)
  --data-dir DIRECTORY  keep the mesh here for the next start; by default it is deleted at the end
  --port PORT           port of the first peer's web UI (default 8080, or the next free port)
  --log-level LEVELS    what the peers log, such as info or warn,mesh=debug (default warn)
  --empty               start a new mesh without the sample cluster, pins, devices, rules and job
  --help                print this help and exit

Things to try in another terminal, in the data directory that the demo prints:

  cut pi-b's power:     echo off > pi-b/power
  start it again:       echo on > pi-b/power
  overheat a board:     echo overheat > pi-a/board-faults
  or lower its voltage: echo brown-out > pi-a/board-faults
  end both:             : > pi-a/board-faults
  open the front door:  echo "GPIO${DEMO_PINS.door} high" >> pi-a/simulated-pins
  walk up the stairs:   echo "GPIO${DEMO_PINS.motion} high" >> pi-a/simulated-pins
  undo either:          the same with "low"
  heat up a sensor:     echo "bme280 temperature=35" > pi-a/simulated-sensors
  change an input:      echo "GPIO17 high" >> pi-a/simulated-pins
  use the API:          send the token in the file api-token as "Authorization: Bearer TOKEN"

Clusters run no pods. For a real control plane, on which kubectl works, see docs/first-cluster.md.
`;

interface Settings {
  readonly peers: number;
  /** The first port to try for a web UI. */
  readonly port: number;
  readonly logLevel: string;
  /** Whether a new mesh starts without the samples. */
  readonly isEmpty: boolean;
}

/** The options that the demo passes to its child processes, as JSON. */
export interface DemoOptions extends Settings {
  /** The absolute path of the folder with the peers' data directories. */
  readonly directory: string;
  /** Whether that folder is deleted at the end. */
  readonly isTemporary: boolean;
  /** Unix time. */
  readonly startedAtMs: number;
}

/** Reads this process's flags. Exits after printing the help, with code 2 if a flag is invalid. */
export function readFlags(): Settings & { readonly keptDirectory: string | undefined } {
  try {
    const { values } = parseArgs({
      options: {
        peers: { type: "string", default: "3" },
        "data-dir": { type: "string" },
        port: { type: "string", default: "8080" },
        "log-level": { type: "string", default: "warn" },
        empty: { type: "boolean", default: false },
        help: { type: "boolean", default: false },
      },
    });
    if (values.help) {
      console.log(HELP);
      process.exit(0);
    }
    return {
      peers: positiveInteger("--peers", values.peers, 30),
      port: positiveInteger("--port", values.port, 65_000),
      logLevel: values["log-level"],
      isEmpty: values.empty,
      keptDirectory: values["data-dir"],
    };
  } catch (error) {
    console.error(`${error instanceof Error ? error.message : String(error)}\n\n${HELP}`);
    process.exit(2);
  }
}

function positiveInteger(flag: string, text: string, max: number): number {
  const value = Number(text);
  if (Number.isInteger(value) && value >= 1 && value <= max) return value;
  throw new Error(`${flag}: must be a number from 1 to ${max}`);
}
