// Turns the flat fields of the released procedures into a channel's spec.
import type { CallContext } from "@pi-controller/procedures";
import { MeshError } from "@pi-controller/schema";
import {
  type ChannelCreation,
  type ChannelOptions,
  type ChannelUpdate,
  DEFAULT_DELAY_SECONDS,
  TOPICS,
} from "../contract/index.ts";
import type { ChannelStore } from "./channel-store.ts";
import { toDestination } from "./destination.ts";

const DEFAULTS: ChannelOptions = { topics: [...TOPICS], delaySeconds: DEFAULT_DELAY_SECONDS, paused: false };

/** @throws MeshError INVALID_ARGUMENT, ALREADY_EXISTS; as `ResourceStore.edit` */
export function addChannel({ resources }: ChannelStore, input: ChannelCreation, call: CallContext) {
  const { name, displayName, kind, topics, delaySeconds, paused, ...fields } = input;
  return resources.edit(
    name,
    (before) => {
      const destination = toDestination(kind, fields);
      if (before !== undefined)
        throw new MeshError("ALREADY_EXISTS", `An alert channel named ${name} already exists`);
      const options = withOptions(DEFAULTS, { topics, delaySeconds, paused });
      return { name, ...(displayName && { displayName }), kind, ...options, to: [], destination };
    },
    call,
  );
}

/** @throws MeshError INVALID_ARGUMENT, NOT_FOUND; as `ResourceStore.edit` */
export function changeChannel({ resources }: ChannelStore, input: ChannelUpdate, call: CallContext) {
  const { name, displayName: given, topics, delaySeconds, paused, ...fields } = input;
  return resources.edit(
    name,
    () => {
      const { displayName: former, ...before } = resources.require(name).spec;
      const displayName = given === undefined ? former : given;
      const hasDestination = Object.values(fields).some((value) => value !== undefined);
      // Only the JSON format is signed.
      const format =
        fields.format ?? (before.kind === "webhook" && fields.signingSecret ? "json" : undefined);
      return {
        ...before,
        ...withOptions(before, { topics, delaySeconds, paused }),
        ...(displayName && { displayName }),
        ...(hasDestination && { destination: toDestination(before.kind, { ...fields, format }) }),
      };
    },
    call,
  );
}

function withOptions(
  current: ChannelOptions,
  { delaySeconds, paused, topics }: Pick<ChannelUpdate, keyof ChannelOptions>,
): ChannelOptions {
  return {
    topics: TOPICS.filter((topic) => (topics ?? current.topics).includes(topic)),
    delaySeconds: delaySeconds ?? current.delaySeconds,
    paused: paused ?? current.paused,
  };
}
