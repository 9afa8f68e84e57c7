export * from "./alert.ts";
export * from "./channel.ts";
export * from "./procedures.ts";
export * from "./webhook-format.ts";
