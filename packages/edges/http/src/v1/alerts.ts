// Clients of 0.2.0 refuse a channel that has an unknown topic, or none. Later ones read `allTopics`.
import {
  basicOptionsSchema,
  basicTopicsOf,
  type ChannelView,
  channelViewSchema,
} from "@pi-controller/alerts/contract";
import * as z from "zod";
import { type Adapters, reshaping } from "./adapter.ts";

const channelSchema = channelViewSchema.extend({ topics: basicOptionsSchema.shape.topics });
const withBasicTopics = (channel: ChannelView): ChannelView => ({
  ...channel,
  topics: basicTopicsOf(channel.topics),
});
const one = reshaping(channelSchema, withBasicTopics);

export const alertAdapters: Adapters = {
  alertsChannels: reshaping(
    z.object({ items: z.array(channelSchema) }),
    ({ items }: { items: ChannelView[] }) => ({
      items: items.map(withBasicTopics),
    }),
  ),
  alertsGetChannel: one,
  alertsCreateChannel: one,
  alertsUpdateChannel: one,
};
