import { Button } from "../components/button.tsx";
import { Icon } from "../components/icon.tsx";
import { StartPage } from "../components/pages.tsx";
import { useIdentity } from "../context.ts";
import { ownUrl } from "../route/location.ts";

/** Shown once the node that served this page has left the mesh or been revoked. */
export function DeparturePage() {
  const departure = useIdentity().departure.value;
  if (departure === null) return null;
  const { kind, nodeName, others } = departure;
  return (
    <StartPage title={kind === "revoked" ? `${nodeName} was revoked` : `${nodeName} has left the mesh`}>
      <section class="panel" role="status">
        <p>
          {kind === "revoked"
            ? "You revoked the node that served this page. The other nodes no longer accept it, and your session on it has ended."
            : "It has notified the other nodes, and erased its keys and its data about the mesh. Your session on it has ended."}
        </p>
        <p>
          {kind === "revoked"
            ? "It erases its data about the mesh as soon as it learns of this. To add it again, use another node and its new set-up code."
            : "It restarts as a new node, with a new set-up code on its console and in its log."}
        </p>
        {others.length > 0 && (
          <>
            <p>Continue on another node:</p>
            <p class="others">
              {others.map(({ name, url }) => (
                <a key={url} class="button" href={url}>
                  {name} <Icon name="external" />
                </a>
              ))}
            </p>
          </>
        )}
        {kind === "left" && (
          <Button text="Open this node’s setup page" onClick={() => window.location.assign(ownUrl)} />
        )}
      </section>
    </StartPage>
  );
}
