// The webhook formats of chat and push services. Every text is sent as plain text, because names and job output can contain
// anything, and a service refuses markup that is unbalanced.
import type { ServiceFormat } from "../channels/destination.ts";
import type { Severity } from "../contract/index.ts";
import { MAX_LINK_CHARACTERS } from "../queue/links.ts";
import { DEFAULT_LIMIT, type Message, type TextLimit, textWithLink } from "../queue/message.ts";

export interface Service {
  readonly limit: TextLimit;
  /** @param url a copy of the channel's URL, with the credentials. It is modified in place to become the request's URL */
  readonly request: (url: URL, message: Message) => { body: object; headers?: Record<string, string> };
  /** Matches the reasons for a 400 or 404 that are about the credentials or the destination, not about the message. */
  readonly denial?: RegExp;
}

/** Chats get the link in the text. Discord and Telegram refuse a whole message if they dislike the host in a button or an embed. */
const LINK_SIZE = MAX_LINK_CHARACTERS + 2;

const codePoints = (text: string) => Array.from(text).length;

/** A test must make a sound, or users would think that it was lost. */
const loudnessOf = ({ isTest, severity }: Message): Severity => (isTest ? "warning" : severity);

/** Removes a parameter from the URL. */
function take(url: URL, name: string): string | undefined {
  const value = url.searchParams.get(name) ?? undefined;
  url.searchParams.delete(name);
  return value;
}

/** Matches a link, in which a backslash would show, or else a character that starts markup. */
const DISCORD_MARKUP = /(https?:\/\/[^\s<]{2,})|[\\*_~`|<[\]]|(?<=^ *)[>#-]/gm;
const SUPPRESS_EMBEDS = 1 << 2;
const SUPPRESS_NOTIFICATIONS = 1 << 12;

function escapeDiscord(text: string): string {
  return text.replace(DISCORD_MARKUP, (match, link: string | undefined) => link ?? `\\${match}`);
}

const discord: Service = {
  limit: { max: 2_000 - LINK_SIZE, sizeOf: (text) => codePoints(escapeDiscord(text)) },
  request(url, message) {
    // Otherwise Discord reports success even for a message that it has not saved.
    url.searchParams.set("wait", "true");
    const flags = SUPPRESS_EMBEDS | (loudnessOf(message) === "info" ? SUPPRESS_NOTIFICATIONS : 0);
    return {
      body: {
        content: textWithLink(escapeDiscord(message.text), message.link),
        allowed_mentions: { parse: [] },
        flags,
      },
    };
  },
  // Discord restricts addresses that keep calling a deleted webhook. A forum's webhook needs a thread.
  denial: /Unknown (Webhook|Channel)|thread_id/,
};

/** Slack's mentions and links are in angle brackets. It decodes only these three entities. */
function escapeSlack(text: string): string {
  return text.replaceAll("&", "&amp;").replaceAll("<", "&lt;").replaceAll(">", "&gt;");
}

const slack: Service = {
  limit: { max: 4_000 - LINK_SIZE, sizeOf: (text) => escapeSlack(text).length },
  request: (_url, { link, text }) => ({
    body: {
      text: textWithLink(escapeSlack(text), link),
      mrkdwn: false,
      unfurl_links: false,
      unfurl_media: false,
    },
  }),
};

/** Telegram finds mentions even in plain text, but not in code. */
const TELEGRAM_MENTION = /(?<!\w)@\w+/g;
const MAX_TELEGRAM_ENTITIES = 100;

const telegram: Service = {
  limit: { max: 4_096 - LINK_SIZE, sizeOf: (text) => text.length },
  request(url, message) {
    const text = textWithLink(message.text, message.link);
    const thread = take(url, "message_thread_id");
    const mentions = [...text.matchAll(TELEGRAM_MENTION)].slice(0, MAX_TELEGRAM_ENTITIES);
    const body = {
      chat_id: take(url, "chat_id"),
      message_thread_id: thread && Number(thread),
      text,
      entities: mentions.map(({ 0: { length }, index }) => ({ type: "code", offset: index, length })),
      link_preview_options: { is_disabled: true },
      disable_notification: loudnessOf(message) === "info",
    };
    // A URL that was copied from a guide may have `text` or `parse_mode`.
    url.search = "";
    return { body };
  },
  denial: /\b(chat|thread|rights)\b/,
};

/** The Android app makes a sound from 4 on, and pops up from 8 on. */
const GOTIFY_PRIORITIES = { info: 2, warning: 5, critical: 8 } as const;

const gotify: Service = {
  limit: DEFAULT_LIMIT,
  request: (url, message) => ({
    // A header keeps the token out of the access logs of proxies.
    headers: { "X-Gotify-Key": take(url, "token") ?? "" },
    body: {
      title: message.title,
      message: message.text,
      priority: GOTIFY_PRIORITIES[loudnessOf(message)],
      extras: {
        "client::display": { contentType: "text/plain" },
        "client::notification": message.link && { click: { url: message.link } },
      },
    },
  }),
  // Newer servers accept a client's token in place of an application's, and then ask for this field.
  denial: /\bappid\b/,
};

/** 1 bypasses quiet hours. 2 would repeat until somebody acknowledges it. */
const PUSHOVER_PRIORITIES = { info: -1, warning: 0, critical: 1 } as const;

const pushover: Service = {
  limit: { max: 1_024, sizeOf: codePoints },
  request(url, message) {
    const body = {
      ...Object.fromEntries(["token", "user", "device", "sound"].map((name) => [name, take(url, name)])),
      title: message.title,
      message: message.text,
      ...(message.link !== undefined && { url: message.link, url_title: "Open in Pi-Controller" }),
      priority: PUSHOVER_PRIORITIES[loudnessOf(message)],
    };
    url.search = "";
    return { body };
  },
  denial: /\b(token|user)\b/,
};

export const SERVICES: Readonly<Record<ServiceFormat, Service>> = {
  discord,
  slack,
  telegram,
  gotify,
  pushover,
};
