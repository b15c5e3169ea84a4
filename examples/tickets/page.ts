/** The seat map. The query string selects the show and the buyer. */
import { HOLD_MS, SEATS } from "./show.ts";
import { PRICE } from "./wallet.ts";

export const PAGE: string = `<!doctype html>
<html lang="en">
<meta name="viewport" content="width=device-width, initial-scale=1">
<link rel="icon" href="data:,">
<title>Tickets</title>
<style>
  body { font: 1rem/1.5 system-ui, sans-serif; max-width: 34rem; margin: 2rem auto; padding: 0 1rem }
  #seats { display: grid; grid-template-columns: repeat(6, 1fr); gap: .3rem }
  button { font: inherit; padding: .5rem 0; white-space: pre; border: 1px solid; border-radius: .4rem }
  button:focus-visible { outline: 2px solid #000; outline-offset: 2px }
  .free { background: #e6f5ea; color: #14532d; cursor: pointer }
  .held { background: #fde68a; color: #5c3506; cursor: pointer }
  .sold { background: #475569; color: #fff }
</style>
<main>
  <h1 id="title">Tickets</h1>
  <p>Select a seat to hold it for ${HOLD_MS / 1_000} seconds. Select it again to pay €${PRICE}.</p>
  <div id="seats" role="group" aria-label="Seats">${"<button>…</button>".repeat(SEATS)}</div>
  <p id="wallet"></p>
  <p id="message" role="status"></p>
  <p id="connection" role="status">Connecting…</p>
</main>
<script type="module">
  const { show = "hamlet", buyer = "ada" } = Object.fromEntries(new URLSearchParams(location.search));
  const buttons = document.querySelectorAll("button");
  const print = (id, text) => document.getElementById(id).textContent = text;
  const report = (error) => print("message", error.message);
  const url = (path, more) => path + "?" + new URLSearchParams({ show, buyer, ...more });

  async function call(method, path, more) {
    const body = await (await fetch(url(path, more), { method })).json();
    if (body.error) throw new Error(body.error);
    return body;
  }
  async function showBalance() {
    print("wallet", buyer + " has €" + (await call("GET", "/wallet")).balance + ".");
  }
  async function pay(booking) {
    while (true) {
      const { status } = await call("POST", "/pay", { booking });
      if (status !== "pending") return status;
      print("message", "The payment is pending.");
      await new Promise((resolve) => setTimeout(resolve, 200));
    }
  }
  async function select(seat, isFree) {
    const { booking } = await call("POST", "/hold", { seat });
    const status = isFree ? "held for you" : await pay(booking);
    print("message", "Seat " + seat + " is " + status + ".");
    await showBalance();
  }
  function watch() {
    const source = new EventSource(url("/watch"));
    source.onopen = () => print("connection", "The map is live.");
    source.onmessage = ({ data }) => JSON.parse(data).forEach((status, index) => {
      buttons[index].className = status;
      buttons[index].textContent = index + 1 + "\\n" + status;
      buttons[index].onclick = () => select(index + 1, status === "free").catch(report);
    });
    source.onerror = () => { // EventSource itself would give up after a 503 response
      source.close();
      print("connection", "Reconnecting…");
      setTimeout(watch, 500);
    };
  }
  print("title", "Tickets for " + show);
  watch();
  showBalance().catch(report);
</script>`;
