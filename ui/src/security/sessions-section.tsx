import { endSession, listSessions } from "@pi-controller/access/contract";
import type { SessionView } from "@pi-controller/schema";
import { useState } from "preact/hooks";
import { Button } from "../components/button.tsx";
import { LoadedTable } from "../components/list-table.tsx";
import { Section } from "../components/panel.tsx";
import { Ago, FromNow } from "../components/time.tsx";
import { OwnOrAllChoice } from "../components/toolbar.tsx";
import { useClient, useIdentity, useMay, usePrincipal } from "../context.ts";
import { browserName } from "../format/names.ts";
import { SubmissionError, useSubmission } from "../forms/submission.tsx";
import { useLoaded, usePeerDisplayName } from "../session/session-context.ts";

/** The user's browser sessions on this node, or those of all users. */
export function SessionsSection() {
  const client = useClient();
  const identity = useIdentity();
  const { userId } = usePrincipal();
  const may = useMay();
  const submission = useSubmission();
  const [all, setAll] = useState(false);
  const loaded = useLoaded(
    async (peer, call) => (await peer.call(listSessions, all ? { all: "true" } : {}, call)).items,
    [all],
  );
  const nodeName = usePeerDisplayName();
  const end = ({ id, current }: SessionView) =>
    submission.run(async () => {
      if (current) return identity.logout();
      await client.call(endSession, { id });
      loaded.reload();
    });
  return (
    <Section
      title={all ? `All sessions on ${nodeName}` : `Your sessions on ${nodeName}`}
      lead="A session is a browser where you are logged in. Each node has its own sessions. Changing your password ends all your other sessions on all nodes."
    >
      {may("list", "sessions") && <OwnOrAllChoice all={all} onChange={setAll} />}
      <SubmissionError of={submission} what="Could not end the session" />
      <LoadedTable
        label="Sessions"
        loaded={loaded}
        keyOf={({ id }) => id}
        empty={<p>No sessions.</p>}
        columns={[
          {
            label: "Browser",
            cell: ({ userAgent, current }) => (
              <>
                <b title={userAgent}>{browserName(userAgent)}</b>{" "}
                {current && <span class="tag">current</span>}
              </>
            ),
          },
          ...(all ? [{ label: "User", cell: ({ userName }: SessionView) => userName }] : []),
          { label: "From", cell: ({ address }) => <code>{address}</code> },
          {
            label: "Logged in",
            cell: ({ createdAt, via }) => (
              <>
                <Ago timestamp={createdAt} /> {via === "oidc" ? "with provider" : "with password"}
              </>
            ),
          },
          { label: "Last used", cell: ({ lastUsedAt }) => <Ago timestamp={lastUsedAt} /> },
          {
            label: "Expires",
            cell: ({ idleExpiresAt, expiresAt }) => (
              <FromNow timestamp={idleExpiresAt < expiresAt ? idleExpiresAt : expiresAt} />
            ),
          },
        ]}
        actions={(session) =>
          (session.userId === userId || may("delete", "sessions", session.id)) && (
            <Button
              text={session.current ? "Log out" : "End"}
              of={session.current ? undefined : `the session of ${session.userName} from ${session.address}`}
              look="danger"
              disabled={submission.busy}
              onClick={() => void end(session)}
            />
          )
        }
      />
    </Section>
  );
}
