import type { Logger } from "@pi-controller/runtime";

const nothing = () => undefined;

/**
 * A simulated peer's logger, which reports only errors.
 *
 * @param onError called for each one
 */
export function worldLogger(onError: (message: string, fields: object) => void): Logger {
  return {
    debug: nothing,
    info: nothing,
    warn: nothing,
    error: (fields: object, message: string) => onError(message, fields),
  };
}
