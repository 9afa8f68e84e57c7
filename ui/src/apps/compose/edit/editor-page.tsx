import {
  type AppPlan,
  type AppRequest,
  type AppView,
  getApp,
  getAppFiles,
  listApps,
  planApp,
} from "@pi-controller/apps/contract";
import type { OperationView } from "@pi-controller/operations/contract";
import type { ComponentChildren } from "preact";
import { useEffect, useState } from "preact/hooks";
import { LoadedContent } from "../../../components/loaded-content.tsx";
import { PageHelp } from "../../../components/page-help.tsx";
import { BackLink } from "../../../components/pages.tsx";
import { Panel } from "../../../components/panel.tsx";
import { useClient, useMay } from "../../../context.ts";
import { Form } from "../../../forms/form.tsx";
import { NameField } from "../../../forms/name-field.tsx";
import { useRevisedSave } from "../../../forms/revision.tsx";
import { useLoaded } from "../../../session/session-context.ts";
import type { ChooseMounts } from "../mounts-table.tsx";
import { WAITS_FOR_DOCKER } from "../parts.tsx";
import { composeAppPath } from "../paths.ts";
import { Progress, Review } from "./deploy-steps.tsx";
import { type AppDraft, draftOf, emptyDraft, requestOf } from "./draft.ts";
import type { DraftFiles } from "./draft-files.ts";
import { FileDialog } from "./file-dialog.tsx";
import { FileFields } from "./file-fields.tsx";
import { PlanView } from "./plan-view.tsx";
import { MoreSettings, PlacementFields } from "./setting-fields.tsx";
import { useKeptDraft } from "./use-kept-draft.ts";

export function NewAppPage() {
  return (
    <>
      <BackLink href="apps" text="All apps" />
      <Frame title="New app">
        <Editor app={null} revision={null} initial={emptyDraft} />
      </Frame>
    </>
  );
}

export function EditAppPage({ name }: { readonly name: string }) {
  const loaded = useLoaded(async (client, call) => {
    const [{ revision, value: app }, files] = await Promise.all([
      client.callWithRevision(getApp, { name }, call),
      client.call(getAppFiles, { name }, call),
    ]);
    return { app, revision, initial: draftOf(app, files) };
  });
  return (
    <>
      <BackLink href={composeAppPath(name)} text={name} />
      <Frame title={`Edit ${name}`}>
        <LoadedContent loaded={loaded}>{(current) => <Editor {...current} />}</LoadedContent>
      </Frame>
    </>
  );
}

function Frame({ title, children }: { readonly title: string; readonly children: ComponentChildren }) {
  const mayDeploy = useMay()("create", "apps");
  return (
    <>
      <div class="title">
        <h1>{title}</h1>
        <PageHelp />
      </div>
      {mayDeploy ? children : <p class="empty">Your roles do not let you deploy apps. Ask an admin.</p>}
    </>
  );
}

interface EditorProperties {
  /** Null for a new app. */
  readonly app: AppView | null;
  readonly revision: string | null;
  readonly initial: AppDraft;
}

/** The form, the plan and the progress are steps of one page, so that each can return to the same draft. */
function Editor({ app, initial, revision }: EditorProperties) {
  const client = useClient();
  const revised = useRevisedSave(revision);
  const { draft, setDraft, forget } = useKeptDraft(
    app === null ? "" : `${app.name} ${app.revision}`,
    initial,
  );
  const [planned, setPlanned] = useState<{ request: AppRequest; plan: AppPlan } | null>(null);
  const [started, setStarted] = useState<OperationView | null>(null);
  // A failed deployment may leave an app of that name, which the next attempt is meant to replace.
  const [attempted, setAttempted] = useState<string>();
  useEffect(() => {
    if (planned !== null) window.scrollTo(0, 0);
  }, [planned, started]);
  const back = () => {
    setPlanned(null);
    setStarted(null);
  };
  const showPlan = async () => {
    const others = app === null ? (await client.call(listApps, {})).items : [];
    const taken = others.filter(({ kind, name }) => kind === "compose" && name !== attempted);
    const request = requestOf(
      draft,
      taken.map(({ name }) => name),
    );
    setPlanned(null);
    setPlanned({ request, plan: await client.call(planApp, request, WAITS_FOR_DOCKER) });
  };
  const choose: ChooseMounts = async (mounts) => {
    if (planned === null) return;
    const request = { ...planned.request, mounts: { ...planned.request.mounts, ...mounts } };
    setPlanned({ request, plan: await client.call(planApp, request, WAITS_FOR_DOCKER) });
  };
  if (planned !== null && started !== null)
    return <Progress name={planned.plan.name} started={started} onDeployed={forget} onBack={back} />;
  if (planned?.plan.isAccepted) {
    const onStarted = (operation: OperationView) => {
      setAttempted(planned.plan.name);
      setStarted(operation);
    };
    return (
      <Review
        {...planned}
        isNew={app === null}
        revised={revised}
        onChoose={choose}
        onStarted={onStarted}
        onBack={back}
      />
    );
  }
  return (
    <>
      {planned !== null && (
        <Panel title={`${planned.plan.name} cannot be deployed yet`} label="Plan">
          <PlanView plan={planned.plan} onChoose={choose} />
        </Panel>
      )}
      <AppForm app={app} draft={draft} onChange={setDraft} onSubmit={showPlan} />
    </>
  );
}

interface FormProperties {
  readonly app: AppView | null;
  readonly draft: AppDraft;
  readonly onChange: (draft: AppDraft) => void;
  readonly onSubmit: () => Promise<void>;
}

function AppForm({ onSubmit, ...fields }: FormProperties) {
  const { app, draft, onChange } = fields;
  const [openFile, setOpenFile] = useState<string | null>(null);
  const files = {
    project: draft.project,
    onChange: (project: DraftFiles) => onChange({ ...draft, project }),
  };
  return (
    <div class="panel">
      <div class="app-editor">
        <Form action="Show plan" busyText="Planning…" onSubmit={onSubmit}>
          {app === null && (
            <NameField
              label="Name"
              name="name"
              hint={`The app’s address will be https://${draft.name.trim() || "NAME"}.local.`}
              value={draft.name}
              onInput={(name) => onChange({ ...draft, name })}
            />
          )}
          <FileFields {...files} onOpen={setOpenFile} />
          <PlacementFields {...fields} />
          <MoreSettings {...fields} />
        </Form>
      </div>
      {/* Outside the form, which would otherwise be submitted with it. */}
      {openFile !== null && <FileDialog {...files} path={openFile} onClose={() => setOpenFile(null)} />}
    </div>
  );
}
