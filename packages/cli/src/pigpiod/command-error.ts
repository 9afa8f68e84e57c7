import { errorCode } from "@pi-controller/hardware/pigpio-wire";
import { errorMessage } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";

export type ErrorName = keyof typeof errorCode;

/** A command's failure. The program gets pigpio's code, and the user gets the message. */
export class CommandError extends Error {
  readonly errorName: ErrorName;

  constructor(errorName: ErrorName, message: string) {
    super(message);
    this.errorName = errorName;
  }

  get code(): number {
    return errorCode[this.errorName];
  }
}

/** @param errorName for errors from the mesh; by default, the nearest one that pigpio has */
export function toCommandError(error: unknown, errorName = nearestName(error)): CommandError {
  return error instanceof CommandError ? error : new CommandError(errorName, errorMessage(error));
}

function nearestName(error: unknown): ErrorName {
  const code = error instanceof MeshError ? error.code : undefined;
  if (code === "ALREADY_EXISTS") return "GPIO_IN_USE";
  return code === "UNAVAILABLE" || code === "DEADLINE_EXCEEDED" ? "SOCK_READ_FAILED" : "NOT_PERMITTED";
}

/** @returns `value` @throws CommandError unless it is from `min` to `max` */
export function inRange(
  value: number,
  [min, max]: readonly [number, number],
  errorName: ErrorName,
  what: string,
): number {
  if (value >= min && value <= max) return value;
  throw new CommandError(errorName, `The ${what} must be from ${min} to ${max}, not ${value}`);
}
