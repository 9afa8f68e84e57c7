export type { AlertSender } from "./ports.ts";
