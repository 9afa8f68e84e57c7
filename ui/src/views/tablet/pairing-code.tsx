import { TABLET_LOGIN_NAME } from "@pi-controller/access/contract";
import { MeshError, type NewTerminalLogin } from "@pi-controller/schema";
import { useEffect, useState } from "preact/hooks";
import { Button } from "../../components/button.tsx";
import { StartPage } from "../../components/pages.tsx";
import { SubmissionError, useSubmission } from "../../forms/submission.tsx";
import { ownUrl } from "../../route/location.ts";
import { CHECK_MS, type Tablet } from "./tablet.ts";

/** A further code takes a tap, because each one is audited, and a forgotten tablet would ask for ever. */
export function PairingCode({ nodeName, tablet }: { readonly tablet: Tablet; readonly nodeName: string }) {
  const [login, setLogin] = useState<NewTerminalLogin | null>(null);
  const submission = useSubmission();
  const { session } = tablet.connect(ownUrl);
  const request = { name: TABLET_LOGIN_NAME, publicKey: tablet.key.hash, expiresInDays: 1 };
  const begin = (): void =>
    void submission.run(async () => setLogin(await session.beginTerminalLogin(request)));
  useEffect(begin, []);
  useEffect(() => {
    if (login === null) return undefined;
    const onError = (error: unknown): void => {
      if (!(error instanceof MeshError)) throw error;
      if (error.code === "NOT_FOUND") setLogin(null);
    };
    const timer = setInterval(() => void session.terminalLogin(login.id).catch(onError), CHECK_MS);
    return () => clearInterval(timer);
  }, [login]);
  return (
    <StartPage title="Pair this tablet">
      <p>
        On your phone or computer, choose <b>Views</b> on the Home page, then <b>Pair tablet</b>.
      </p>
      <p>
        The node is <b>{nodeName}</b>.
      </p>
      <SubmissionError of={submission} />
      {login === null ? (
        <Button text="Show a new code" look="primary" disabled={submission.busy} onClick={begin} />
      ) : (
        <output class="tablet-code" aria-label="Code">
          {login.code}
        </output>
      )}
    </StartPage>
  );
}
