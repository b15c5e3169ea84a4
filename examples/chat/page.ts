/** The chat's client. The query string selects the room and the author. */

export const MAX_TEXT_LENGTH = 2_000;

export const PAGE: string = `<!doctype html>
<html lang="en">
<meta name="viewport" content="width=device-width, initial-scale=1">
<link rel="icon" href="data:,">
<title>Chat</title>
<style>
  body { font: 1rem/1.5 system-ui, sans-serif; max-width: 34rem; margin: 0 auto; padding: 0 1rem }
  main { display: flex; flex-direction: column; height: 100dvh; overflow-wrap: anywhere }
  section { display: flex; flex-direction: column-reverse; flex: 1; overflow-y: auto }
  p { margin: .5rem 0 }
  form { display: flex; gap: .3rem }
  input { flex: 1; min-width: 0 }
  input, button { font: inherit; padding: .5rem; border: 1px solid; border-radius: .4rem }
  #draft, #status { color: #475569 }
</style>
<main>
  <h1 id="title">Chat</h1>
  <section aria-label="Messages" tabindex="0">
    <div>
      <button id="older" hidden>Show older messages</button>
      <div id="log" role="log"></div>
      <p id="draft"></p>
    </div>
  </section>
  <form id="form">
    <input id="text" aria-label="Your message" placeholder="Start with @bot to ask"
      maxlength="${MAX_TEXT_LENGTH}" autocomplete="off" required autofocus>
    <button>Send</button>
    <button id="stop" type="button" hidden>Stop</button>
  </form>
  <p id="status" role="status">Connecting…</p>
</main>
<script type="module">
  const { room = "lobby", author = "ada" } = Object.fromEntries(new URLSearchParams(location.search));
  const element = (id) => document.getElementById(id);
  const print = (id, text) => element(id).textContent = text;
  const url = (path, more) => location.origin + path + "?" + new URLSearchParams({ room, ...more });
  const unconfirmed = new Map();
  const answered = new Set();
  let socket, oldest, newest, answering, stopping, tokens = [];

  function render({ author, text }) {
    const [line, name] = [document.createElement("p"), document.createElement("b")];
    name.append(author + ": ");
    line.append(name, text);
    return line;
  }
  async function loadOlder() {
    const before = oldest;
    const page = await (await fetch(url("/history", before && { before }))).json();
    if (page.error) throw new Error(page.error);
    if (before !== oldest) return; // an earlier click has loaded this page
    for (const message of page) element("log").prepend(render(message));
    newest ??= page[0]?.id ?? 0;
    oldest = page.at(-1)?.id ?? 1;
    element("older").hidden = oldest === 1;
  }
  function receive(update) {
    if ("posted" in update) unconfirmed.delete(update.posted);
    else if ("id" in update) {
      newest = update.id;
      element("log").append(render(update));
      answered.add(update.replyTo);
      if (update.replyTo === answering) tokens = [];
    } else if (!answered.has(update.replyTo)) { // a token can arrive after its stored reply
      if (update.replyTo !== answering) [answering, tokens] = [update.replyTo, []];
      tokens.length = update.index;
      tokens.push(update.token);
    }
    print("draft", tokens.length > 0 ? "bot: " + tokens.join("") + "…" : "");
    element("stop").hidden = tokens.length === 0;
  }
  function sendStop() {
    const isOpen = socket.readyState === WebSocket.OPEN;
    if (isOpen && stopping && !answered.has(stopping)) socket.send(JSON.stringify({ stop: stopping }));
  }
  async function connect() {
    if (newest === undefined) await loadOlder();
    socket = new WebSocket(url("/socket", { after: newest }).replace("http", "ws"));
    socket.onopen = () => {
      print("status", "Connected as " + author + ".");
      for (const post of unconfirmed.values()) socket.send(post);
      sendStop();
    };
    socket.onmessage = ({ data }) => receive(JSON.parse(data));
    socket.onclose = ({ code, reason }) => code === 1008 ? print("status", reason) : reconnect();
  }
  function reconnect(error) {
    print("status", error?.message ?? "Reconnecting…");
    setTimeout(() => connect().catch(reconnect), 500);
  }
  element("older").onclick = () => loadOlder().catch((error) => print("status", error.message));
  element("stop").onclick = () => {
    stopping = answering;
    sendStop();
    element("text").focus();
  };
  element("form").onsubmit = (event) => {
    event.preventDefault();
    const key = crypto.getRandomValues(new Uint32Array(4)).join("-");
    unconfirmed.set(key, JSON.stringify({ key, author, text: element("text").value }));
    if (socket?.readyState === WebSocket.OPEN) socket.send(unconfirmed.get(key));
    event.target.reset();
  };
  print("title", "Chat in " + room);
  connect().catch(reconnect);
</script>`;
