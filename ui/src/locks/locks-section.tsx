import {
  type Grant,
  type HeldLock,
  listLocks,
  listVoters,
  releaseLock,
  revokeLock,
} from "@pi-controller/locks/contract";
import { useState } from "preact/hooks";
import { Button } from "../components/button.tsx";
import { ListTable, LoadedTable } from "../components/list-table.tsx";
import { LoadedContent } from "../components/loaded-content.tsx";
import { NodeName } from "../components/node-name.tsx";
import { Section } from "../components/panel.tsx";
import { useClient, useMay } from "../context.ts";
import { formatDuration } from "../format/time.ts";
import { FormDialog } from "../forms/form.tsx";
import { SubmissionError, useSubmission } from "../forms/submission.tsx";
import type { PeerSession } from "../session/peer-session.ts";
import { useChanges, useLoaded, useSession } from "../session/session-context.ts";
import { TakeLockDialog } from "./take-lock-dialog.tsx";

const grants = new WeakMap<PeerSession, Map<string, Grant>>();

/** The leases that this login has taken in this tab, by the locks' names. They outlast a visit to another page. */
function useOwnGrants(): Map<string, Grant> {
  const session = useSession();
  const own = grants.get(session) ?? new Map<string, Grant>();
  grants.set(session, own);
  return own;
}

/** The locks that are held, and the nodes that grant them. */
export function LocksSection() {
  const client = useClient();
  const may = useMay();
  const changes = useChanges(({ type }) => type.startsWith("locks."), 1);
  const locks = useLoaded(async (peer, call) => (await peer.call(listLocks, {}, call)).items, [changes]);
  const [revoking, setRevoking] = useState<HeldLock | null>(null);
  const ownGrants = useOwnGrants();
  const [isTaking, setTaking] = useState(false);
  const release = useSubmission(locks.reload);
  const names = useSession().names.value;
  const actionsOf = (lock: HeldLock) => {
    const { isRevoked, name, token } = lock;
    const own = ownGrants.get(name);
    if (own?.token === token) {
      const send = () => client.call(releaseLock, { name, lease: own.lease });
      return (
        <Button text="Release" of={name} disabled={release.busy} onClick={() => void release.run(send)} />
      );
    }
    const mayRevoke = !isRevoked && may("revoke", "locks", name);
    return mayRevoke && <Button text="Revoke…" of={name} look="danger" onClick={() => setRevoking(lock)} />;
  };
  const onTaken = (grant: Grant) => {
    ownGrants.set(grant.name, grant);
    locks.reload();
  };
  return (
    <>
      <Section
        title="Held locks"
        manual="guides/locks"
        lead="A lock has one holder at a time in the whole mesh, and expires unless it is renewed."
        actions={may("create", "locks") && <Button text="Take a lock…" onClick={() => setTaking(true)} />}
      >
        <SubmissionError of={release} what="Could not release the lock" />
        <LoadedTable
          label="Held locks"
          loaded={locks}
          keyOf={({ name }) => name}
          empty="No locks are held."
          columns={[
            { label: "Name", cell: ({ name }) => name },
            {
              label: "Holder",
              // The holder of a job's lock is the id of the node that runs it.
              cell: ({ holder, isRevoked }) =>
                `${names.get(holder) ?? holder}${isRevoked ? " (revoked)" : ""}`,
            },
            { label: "Fencing token", cell: ({ token }) => <code>{token}</code> },
            { label: "Expires in", cell: ({ expiresInMs }) => formatDuration(expiresInMs) },
          ]}
          actions={actionsOf}
        />
      </Section>
      <Voters changes={changes} />
      {isTaking && <TakeLockDialog onDone={onTaken} onClose={() => setTaking(false)} />}
      {revoking !== null && (
        <FormDialog
          title={`Revoke ${revoking.name}`}
          action="Revoke"
          busyText="Revoking…"
          danger
          onSubmit={() => client.call(revokeLock, { name: revoking.name })}
          onDone={locks.reload}
          onClose={() => setRevoking(null)}
        >
          <p>
            Its holder can no longer renew it. The lock becomes free within {formatDuration(revoking.ttlMs)}.
          </p>
        </FormDialog>
      )}
    </>
  );
}

function Voters({ changes }: { readonly changes: string }) {
  const voters = useLoaded((peer, call) => peer.call(listVoters, {}, call), [changes]);
  return (
    <Section title="Voters" manual="guides/locks#voters" lead={voters.value?.summary}>
      <LoadedContent loaded={voters}>
        {({ items }) => (
          <ListTable
            label="Voters"
            rows={items}
            keyOf={({ id }) => id}
            empty="No voters yet."
            columns={[
              {
                label: "Node",
                cell: ({ id, name, site }) => (
                  <>
                    <NodeName id={id} name={name} />{" "}
                    {site !== undefined && <span class="tag">site={site}</span>}
                  </>
                ),
              },
              { label: "State", cell: ({ state }) => state },
            ]}
          />
        )}
      </LoadedContent>
    </Section>
  );
}
