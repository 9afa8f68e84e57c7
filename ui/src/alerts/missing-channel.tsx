import { type ChannelView, listChannels, type Topic } from "@pi-controller/alerts/contract";
import { createPortal } from "preact";
import { useState } from "preact/hooks";
import { Button } from "../components/button.tsx";
import { lazyDialog } from "../components/pages.tsx";
import { useMay } from "../context.ts";
import { useLoaded } from "../session/session-context.ts";

const ChannelDialog = lazyDialog(async () => (await import("./channel-resource.tsx")).AddChannelDialog);

/** Offers to add a channel without leaving the form, if none would send the alerts of this topic. */
export function MissingChannel({ topic }: { readonly topic: Topic }) {
  const may = useMay();
  const [isAdding, setAdding] = useState(false);
  const { reload, value } = useLoaded(async (client, call) =>
    may("list", "alerts") ? client.call(listChannels, {}, call) : null,
  );
  const sends = ({ paused, topics }: ChannelView) => !paused && topics.includes(topic);
  if (value === null || value.items.some(sends)) return null;
  return (
    <p class="notice">
      No channel sends these alerts yet.{" "}
      {may("create", "alerts") ? (
        <Button text="Add channel" look="inline" onClick={() => setAdding(true)} />
      ) : (
        "Ask an admin to add one."
      )}
      {isAdding &&
        createPortal(
          <ChannelDialog rows={value.items} onDone={reload} onClose={() => setAdding(false)} />,
          document.body,
        )}
    </p>
  );
}
