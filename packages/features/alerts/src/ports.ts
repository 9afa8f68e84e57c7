import type { CustomAlert } from "./contract/index.ts";

/** What rules use to send alerts. */
export interface AlertSender {
  /** Queues an alert for every channel with the topic `rules`. Does nothing if there is none, and does not wait for delivery. */
  readonly send: (alert: CustomAlert) => Promise<void>;
}
