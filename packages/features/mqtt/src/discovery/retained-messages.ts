import { hash } from "node:crypto";
import { parseJson } from "@pi-controller/schema";
import * as z from "zod";
import type { BrokerMessage } from "../broker/broker.ts";
import { NO_VALUE, type Subject, type Topics } from "../topics.ts";
import { type Announcement, STATE_TOPIC_OPTIONS, stateNamesOf, type Values } from "./announcement.ts";

const MAX_COMPONENTS = 64;
const word = z.string().regex(/^\w{1,64}$/);

const shortText = z.string().max(512).optional();
const componentSchema = z.object({
  ...Object.fromEntries(STATE_TOPIC_OPTIONS.map((option) => [option, shortText])),
  platform: word,
  payload_on: shortText,
});

/** The parts of a discovery message that it takes to replace or remove it. Any client of the broker may have written it. */
const configSchema = z.object({
  availability: z.array(z.object({ topic: z.string() })).optional(),
  components: z
    .record(word, componentSchema)
    .refine((components) => Object.keys(components).length <= MAX_COMPONENTS),
});

export interface RetainedConfig {
  readonly subject: Subject;
  /** The node that published it. */
  readonly owner: string;
  readonly digest: string;
  readonly components: z.infer<typeof configSchema>["components"];
}

export interface RetainedMessagesComponents {
  readonly topics: Topics;
  readonly publish: (topic: string, payload: string) => void;
  /** Whether a node is or was in this mesh. Other nodes' messages are never touched. */
  readonly isOurs: (node: string) => boolean;
}

/** Far more than a mesh has devices. It bounds what a flood of messages can take. */
const MAX_CONFIGS = 10_000;

/**
 * Tracks the mesh's discovery messages at the broker during one session, and publishes only differences. The broker is the only
 * record of what was published, so nothing is left behind by a crash or a lost disk.
 */
export class RetainedMessages {
  readonly #components: RetainedMessagesComponents;
  /** By topic. */
  readonly #configs = new Map<string, RetainedConfig>();
  /** The values that this node has published, by topic. */
  readonly #values = new Map<string, string>();

  constructor(components: RetainedMessagesComponents) {
    this.#components = components;
  }

  configs(): readonly RetainedConfig[] {
    return [...this.#configs.values()];
  }

  entityKeys(subject: Subject): string[] {
    return Object.keys(this.#configs.get(this.#components.topics.config(subject))?.components ?? {});
  }

  /** Notes a discovery message that the broker holds, and ignores any other. */
  observe({ payload, topic }: Pick<BrokerMessage, "payload" | "topic">): void {
    const { isOurs, topics } = this.#components;
    const subject = topics.subjectOfConfig(topic);
    if (subject === undefined) return;
    this.#configs.delete(topic);
    const config = configSchema.safeParse(parseJson(payload)).data;
    const owner =
      subject.type === "node" ? subject.id : topics.nodeOfStatus(config?.availability?.[0]?.topic ?? "");
    if (config === undefined || owner === undefined || !isOurs(owner) || this.#configs.size >= MAX_CONFIGS)
      return;
    this.#configs.set(topic, {
      subject,
      owner,
      digest: hash("sha256", payload),
      components: config.components,
    });
  }

  /** @returns whether it replaced an earlier discovery message; see `forgetValues` */
  announce({ config, subject, values }: Announcement): boolean {
    const { topics } = this.#components;
    const topic = topics.config(subject);
    const payload = JSON.stringify(config);
    const before = this.#configs.get(topic);
    if (before?.digest === hash("sha256", payload)) {
      this.update(values);
      return false;
    }
    const former = before?.components ?? {};
    const removed = Object.entries(former).filter(([key]) => !(key in config.components));
    if (removed.length > 0) {
      // Home Assistant keeps an entity that is merely left out, and removes one that has nothing but its platform.
      const stubs = Object.fromEntries(removed.map(([key, { platform }]) => [key, { platform }]));
      this.#publishConfig(
        topic,
        JSON.stringify({ ...config, components: { ...stubs, ...config.components } }),
      );
    }
    const names = stateNamesOf(config.components);
    for (const name of stateNamesOf(former)) if (!names.has(name)) this.#clear(topics.state(subject, name));
    // Whoever changed or removed the discovery message may have done the same to the values.
    this.forget(values);
    // Home Assistant keeps a binary sensor's state when its polarity changes, so "open" would become "smoke detected".
    const reversed = Object.entries(config.components)
      .filter(([key, each]) => key in former && former[key]?.payload_on !== each["payload_on"])
      .map(([, each]) => each.state_topic);
    this.update(values.map(([each, value]) => [each, reversed.includes(each) ? NO_VALUE : value]));
    this.#publishConfig(topic, payload);
    return before !== undefined;
  }

  /** Has all values published again. Home Assistant does not reread them when an entity's range, modes or polarity change. */
  forgetValues(): void {
    this.#values.clear();
  }

  /** Has these values published again, even if they do not change. */
  forget(values: Values): void {
    for (const [topic] of values) this.#values.delete(topic);
  }

  update(values: Values): void {
    for (const [topic, payload] of values) {
      if (this.#values.get(topic) === payload) continue;
      this.#values.set(topic, payload);
      this.#components.publish(topic, payload);
    }
  }

  /** The discovery message goes last: a node that has taken the device over then sees that it has to publish all again. */
  withdraw({ components, subject }: RetainedConfig): void {
    const { topics } = this.#components;
    for (const name of stateNamesOf(components)) this.#clear(topics.state(subject, name));
    if (subject.type === "device") this.#clear(topics.availability(subject.id));
    this.#publishConfig(topics.config(subject), "");
  }

  #publishConfig(topic: string, payload: string): void {
    this.observe({ topic, payload });
    this.#components.publish(topic, payload);
  }

  #clear(topic: string): void {
    this.#values.delete(topic);
    this.#components.publish(topic, "");
  }
}
