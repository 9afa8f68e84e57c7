import { type AppView, startApp } from "@pi-controller/apps/contract";
import { Button } from "../../../components/button.tsx";
import { Icon } from "../../../components/icon.tsx";
import { PageHelp } from "../../../components/page-help.tsx";
import { useClient, useMay } from "../../../context.ts";
import { SubmissionError, useSubmission } from "../../../forms/submission.tsx";
import { AppBadge, WAITS_FOR_DOCKER } from "../parts.tsx";
import { editAppPath } from "../paths.ts";
import type { AppDialog } from "./dialogs.tsx";

interface Properties {
  readonly app: AppView;
  readonly onChange: () => void;
  readonly onOpen: (dialog: AppDialog) => void;
}

/** An app's name and state, with the everyday buttons. */
export function AppHeader({ app: { name, nodes, operation, state }, onChange, onOpen }: Properties) {
  const client = useClient();
  const may = useMay();
  const starting = useSubmission(onChange);
  const disabled = operation !== null || starting.busy;
  const start = () => void starting.run(() => client.call(startApp, { name }, WAITS_FOR_DOCKER));
  return (
    <>
      <div class="title">
        <h1>{name}</h1>
        <AppBadge state={state} />
        <PageHelp />
        <div class="title-actions">
          {may("update", "apps", name) &&
            (state === "stopped" ? (
              <Button text="Start" icon="play" look="primary" disabled={disabled} onClick={start} />
            ) : (
              <>
                <Button
                  text="Restart"
                  disabled={disabled || (state === "unknown" && nodes.length === 1)}
                  onClick={() => onOpen({ kind: "restart" })}
                />
                <Button
                  text="Stop"
                  icon="square"
                  disabled={disabled}
                  onClick={() => onOpen({ kind: "stop" })}
                />
              </>
            ))}
          {may("create", "apps") && may("get", "app-contents", name) && (
            <a class="button" href={editAppPath(name)}>
              <Icon name="pencil" />
              Edit
            </a>
          )}
        </div>
      </div>
      <SubmissionError of={starting} what="Starting failed" />
    </>
  );
}
