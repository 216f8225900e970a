-- Lets a new connection wait while its section has no server that takes one, as in a switchover:
--
--   tcp-request content lua.regent-hold SECTION MILLISECONDS if { nbsrv(SECTION) eq 0 }
--
-- HAProxy's own rules are judged again only when the client sends something, and a MySQL client speaks second.

local POLL_MS = 5

-- The sections in which a connection has waited in vain. There no other one waits until a server is back.
local given_up = {}

local function now_ms()
    local now = core.now()
    return now.sec * 1000 + now.usec // 1000
end

-- HAProxy calls it again after each YIELD. A loop with core.msleep() would lose its timer when the proxy is short of
-- processor time, and then wait for the whole inspect-delay.
core.register_action("regent-hold", {"tcp-req"}, function(txn, section, limit_ms)
    if given_up[section] or txn.c:nbsrv(section) > 0 then
        return act.CONTINUE
    end
    local deadline_ms = txn:get_var("txn.regent_deadline_ms") or now_ms() + tonumber(limit_ms)
    if now_ms() >= deadline_ms then
        given_up[section] = true
        return act.CONTINUE
    end
    txn:set_var("txn.regent_deadline_ms", deadline_ms)
    act.wake_time(POLL_MS)
    return act.YIELD
end, 2)

core.register_task(function()
    while true do
        for section in pairs(given_up) do
            if core.backends[section]:get_stats().act > 0 then
                given_up[section] = nil
            end
        end
        core.msleep(100)
    end
end)
