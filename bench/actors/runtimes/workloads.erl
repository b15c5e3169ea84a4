%% The workloads of workloads.ts with gen_server and supervisor, measured as in measure.ts.
%% Prints the total cost of one run and its result.
-module(workloads).
-export([main/1, init/1, handle_call/3, handle_cast/2, handle_continue/2]).

main([Name, Size]) ->
    logger:set_primary_config(level, none),
    {Cost, Result} = measure(Name, prepare(list_to_atom(Name)), list_to_integer(Size)),
    io:format("[~p, ~p]~n", [Cost, Result]),
    halt().

measure("idle", Run, N) ->
    Run(N div 10),
    growth(fun() -> erlang:memory(total) end, Run, N);
measure(_, Run, N) ->
    [_, _ | Runs] = [growth(fun cpu_time/0, Run, N) || _ <- lists:seq(1, 5)],
    lists:nth(2, lists:sort(Runs)).

growth(Read, Run, N) ->
    Before = Read(),
    Result = Run(N),
    {Read() - Before, Result}.

%% The CPU microseconds of all threads. Linux only.
cpu_time() ->
    Files = [file:read_file(Path) || Path <- filelib:wildcard("/proc/self/task/*/schedstat")],
    lists:sum([binary_to_integer(hd(binary:split(Text, <<" ">>))) || {ok, Text} <- Files]) / 1000.

prepare(spawnStop) ->
    sum_of(fun(_) -> P = start(counter), One = echo(P, 1), gen_server:stop(P), One end);
prepare(idle) -> sum_of(fun(_) -> echo(start(counter), 1) end);
prepare(skynet) -> fun(N) -> start({skynet, self(), 0, N}), await() end;
prepare(ask) -> P = start(counter), sum_of(fun(I) -> echo(P, I) end);
prepare(askObject) ->
    P = start(counter),
    Items = [#{sku => <<"tea">>, count => 2}, #{sku => <<"jam">>, count => 1}],
    sum_of(fun(I) -> gen_server:call(P, {id_of, #{id => I, user => <<"ada">>, items => Items}}) end);
prepare(restart) ->
    fun(N) ->
        Child = {fragile, counters:new(1, []), N, self()},
        {ok, Supervisor} = supervisor:start_link(?MODULE, {supervisor, Child}),
        Result = await(),
        gen_server:stop(Supervisor),
        Result
    end.

sum_of(Step) -> fun(N) -> sum(0, N, Step, 0) end.
sum(N, N, _, Sum) -> Sum;
sum(I, N, Step, Sum) -> sum(I + 1, N, Step, Sum + Step(I)).

start(State) -> {ok, Pid} = gen_server:start(?MODULE, State, []), Pid.
echo(Pid, Value) -> gen_server:call(Pid, {echo, Value}).
await() -> receive {'$gen_cast', {_, Value}} -> Value end.

init({supervisor, {_, _, N, _} = Child}) ->
    Spec = #{id => child, start => {gen_server, start_link, [?MODULE, Child, []]}},
    {ok, {#{intensity => N, period => 1}, [Spec]}};
init({fragile, Starts, N, Caller}) ->
    case counters:get(Starts, 1) of
        N -> gen_server:cast(Caller, {done, N});
        _ -> counters:add(Starts, 1, 1), gen_server:cast(self(), crash)
    end,
    {ok, fragile};
init({skynet, _, _, _} = State) -> {ok, State, {continue, grow}};
init(counter) -> {ok, 0}.

handle_continue(grow, {skynet, Parent, First, 1}) -> handle_cast({add, First}, {Parent, 0, 1});
handle_continue(grow, {skynet, Parent, First, Size}) ->
    [start({skynet, self(), First + I * Size div 10, Size div 10}) || I <- lists:seq(0, 9)],
    {noreply, {Parent, 0, 10}}.

handle_call({echo, Value}, _, State) -> {reply, Value, State};
handle_call({id_of, #{id := Id}}, _, State) -> {reply, Id, State}.

handle_cast({add, V}, {Parent, Sum, 1}) -> gen_server:cast(Parent, {add, Sum + V}), {stop, normal, done};
handle_cast({add, V}, {Parent, Sum, Left}) -> {noreply, {Parent, Sum + V, Left - 1}};
handle_cast(crash, _) -> error(boom).
