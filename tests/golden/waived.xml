<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="quorate check" tests="3" skipped="1" failures="0" errors="0" time="0.024">
    <testsuite name="hostile" tests="3" skipped="1" errors="0" failures="0">
        <properties>
            <property name="taken_at" value="2026-11-24T18:00:00Z"/>
            <property name="backend" value="etcd"/>
            <property name="quorum" value="at-risk"/>
            <property name="verdict" value="ok"/>
            <property name="serving" value="ok"/>
            <property name="data-safety" value="not checked"/>
            <property name="hardening" value="not checked"/>
        </properties>
        <testcase name="quorum-lost" classname="hostile">
            <system-out>Does a majority of the voters serve?</system-out>
        </testcase>
        <testcase name="quorum-margin" classname="hostile">
            <skipped message="waived until 9999-12-31: CHG-1 ]]&gt;\x1b[2J &lt;!-- \u{202e} | @all\x0a::error::forged (2 of 3 voters are serving; 2 are needed: one more failure stops all writes. Missing: n3\x0a::error::forged%0A\x0d\x9b31m\u{202e}txt.exe\u{fffe} $a$ {0} (host-unreachable).)"/>
        </testcase>
        <testcase name="leader-agreement" classname="hostile">
            <system-out>Do all members see the same leader?</system-out>
        </testcase>
    </testsuite>
</testsuites>
