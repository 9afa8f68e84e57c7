declare const PI_CONTROLLER_VERSION: string | undefined;

/** The product's version, compiled into the bundle. */
export const VERSION = typeof PI_CONTROLLER_VERSION === "string" ? PI_CONTROLLER_VERSION : "development";
