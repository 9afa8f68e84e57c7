export { EventCatchUp } from "./catch-up/event-catch-up.ts";
export type { EventBus, EventInput, TypedEvent } from "./event-bus.ts";
export { type EventFilter, eventFilter, matchesFilter } from "./event-filter.ts";
export { defaultRetention, EventLog } from "./event-log.ts";
export type { LoggedEvent } from "./event-store.ts";
export { EventStamper, Events } from "./events.ts";
export { publishIntervalMs } from "./metrics/metrics-budget.ts";
export { MetricsExchange, type MetricsExchangeOptions } from "./metrics/metrics-exchange.ts";
