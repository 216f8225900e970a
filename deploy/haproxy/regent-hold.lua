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

core.register_action("regent-hold", {"tcp-req"}, function(txn, section, limit_ms)
    local deadline_ms = now_ms() + tonumber(limit_ms)
    while not given_up[section] and txn.c:nbsrv(section) == 0 do
        if now_ms() >= deadline_ms then
            given_up[section] = true
        else
            core.msleep(POLL_MS)
        end
    end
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
