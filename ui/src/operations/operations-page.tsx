import { getOperation } from "@pi-controller/operations/contract";
import { LoadedContent } from "../components/loaded-content.tsx";
import { BackLink, TitledPage } from "../components/pages.tsx";
import { usePolled } from "../session/use-polled.ts";
import { OperationList } from "./operation-list.tsx";
import { OperationPanel } from "./operation-panel.tsx";
import { useChangeKey, useRecentOperations } from "./use-operation.ts";

const MAX_LISTED = 50;

/** @param id that of one operation; empty for the list */
export function OperationsPage({ id }: { readonly id: string }) {
  return id === "" ? <RecentOperations /> : <OneOperation id={id} />;
}

function RecentOperations() {
  const loaded = useRecentOperations(MAX_LISTED);
  const content = (
    <section class="panel" aria-label="Recent operations">
      <p class="muted">One node coordinates each operation. If that node fails, another takes over.</p>
      <LoadedContent loaded={loaded}>
        {(operations) => <OperationList operations={operations} />}
      </LoadedContent>
    </section>
  );
  return <TitledPage title="Operations" content={content} />;
}

function OneOperation({ id }: { readonly id: string }) {
  const loaded = usePolled((client, call) => client.call(getOperation, { id }, call), useChangeKey());
  const content = (
    <LoadedContent loaded={loaded}>
      {(operation) => <OperationPanel operation={operation} onChange={loaded.replace} />}
    </LoadedContent>
  );
  return (
    <>
      <BackLink href="operations" text="Operations" />
      <TitledPage title="Operation" content={content} />
    </>
  );
}
